/**
 * Models a power cut. A script that is preloaded into the real processes logs what they sync, and `cut` then destroys
 * the rest. It needs Linux, where `/proc` leads from a file descriptor to its folder.
 */
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'

/** Describes a file as it is now. A rename keeps the description, and a write changes it. */
const stateOf = ({ ino, size, mtimeNs }: fs.BigIntStats): string => `content ${ino} ${size} ${mtimeNs}`

const preloadFor = (log: string): string => String.raw`
  const fs = require('node:fs')
  const childProcess = require('node:child_process')
  const { DatabaseSync } = require('node:sqlite')
  const record = (lines) => fs.appendFileSync(${JSON.stringify(log)}, lines.map((line) => line + '\n').join(''))

  // A sync covers only what was there when it began, and counts only once it has ended.
  function coveredBy(fd) {
    const stats = fs.fstatSync(fd, { bigint: true })
    if (!stats.isDirectory()) return [['content', stats.ino, stats.size, stats.mtimeNs].join(' ')]
    return fs.readdirSync('/proc/self/fd/' + fd).map((name) => ['name', stats.ino, name].join(' '))
  }

  const { fsyncSync } = fs
  fs.fsyncSync = (fd) => {
    const covered = coveredBy(fd)
    fsyncSync(fd)
    record(covered)
  }

  const { open } = fs.promises
  fs.promises.open = async (...args) => {
    const file = await open(...args)
    const sync = file.sync.bind(file)
    file.sync = async () => {
      const covered = coveredBy(file.fd)
      await sync()
      record(covered)
    }
    return file
  }

  // SQLite syncs in native code, so each connection is asked for the setting that decides when it does.
  const { exec } = DatabaseSync.prototype
  DatabaseSync.prototype.exec = function (sql) {
    exec.call(this, sql)
    if (!/synchronous/i.test(sql)) return
    record([['sqlite', this.location(), this.prepare('PRAGMA synchronous').get().synchronous].join(' ')])
  }

  // Members do not inherit the environment.
  const { spawn } = childProcess
  const { NODE_OPTIONS } = process.env
  childProcess.spawn = (program, args, options) =>
    spawn(program, args, options?.env ? { ...options, env: { ...options.env, NODE_OPTIONS } } : options)

  require('node:module').syncBuiltinESMExports()
`

/** The values of `PRAGMA synchronous` from which SQLite syncs a database in WAL mode, and also its log at each commit. */
const SYNCS_DATABASE = 1
const SYNCS_LOG = 2

function isSyncedBySqlite(path: string, lines: readonly string[]): boolean {
  const prefix = `sqlite ${path.replace(/-wal$/, '')} `
  const setting = Number(lines.findLast((line) => line.startsWith(prefix))?.slice(prefix.length))
  return setting >= (path.endsWith('-wal') ? SYNCS_LOG : SYNCS_DATABASE)
}

export interface PowerCut extends Disposable {
  /** The variables under which a process, and the members that it starts, are observed. */
  readonly env: Record<string, string>
  /**
   * Empties each file under `root` whose content was not synced, and returns the relative paths of what it has harmed.
   * With `losesNames`, it also removes each file and folder whose name was not synced. No process may still write there.
   */
  cut(root: string, options: { readonly losesNames: boolean }): string[]
}

export function observeSyncs(): PowerCut {
  const dir = fs.mkdtempSync(join(tmpdir(), 'kobe-syncs-'))
  const log = join(dir, 'log')
  const preload = join(dir, 'preload.cjs')
  fs.writeFileSync(preload, preloadFor(log))
  return {
    env: { NODE_OPTIONS: `${process.env['NODE_OPTIONS'] ?? ''} --require=${preload}` },
    cut(given, { losesNames }) {
      const root = fs.realpathSync(given)
      const lines = fs.readFileSync(log, 'utf8').split('\n')
      const synced = new Set(lines)
      const harm = (folder: string, name: string): string[] => {
        const path = join(folder, name)
        // SQLite syncs the folder too when it creates a log.
        if (isSyncedBySqlite(path, lines)) return []
        if (losesNames && !synced.has(`name ${fs.statSync(folder, { bigint: true }).ino} ${name}`)) {
          fs.rmSync(path, { recursive: true })
          return [path]
        }
        const stats = fs.lstatSync(path, { bigint: true })
        if (stats.isDirectory()) return harmIn(path)
        if (!stats.isFile() || synced.has(stateOf(stats))) return []
        fs.truncateSync(path)
        return [path]
      }
      const harmIn = (folder: string): string[] => fs.readdirSync(folder).flatMap((name) => harm(folder, name))
      return harmIn(root).map((path) => relative(root, path))
    },
    [Symbol.dispose]: () => fs.rmSync(dir, { recursive: true, force: true }),
  }
}
