/** Defines the layout of the state directory, and creates and removes it. */

import { existsSync, lstatSync, readdirSync, readFileSync, realpathSync, rmdirSync, rmSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { codeOf } from '../../base/error-code.ts'
import { errorMessage } from '../../base/error-message.ts'
import { LOCK_FILE } from '../../client/config-files.ts'
import { makeFolder } from '../../client/make-folder.ts'
import { CLIENT_FILE } from '../../client/target.ts'
import { ConfigError } from '../../config.ts'
import { writeWholeSync } from '../../net/write-file.ts'
import { ENTRY_NAMES } from '../tls/authority/authority.ts'
import { hasContent, IGNORE_ALL, isKobeState, MARKER } from './state-owner.ts'

export interface StateDir {
  readonly path: string
  /** The file with the PID and start time of the running `kobe up`. */
  readonly lockFile: string
  /** The folder with the keys, data and log of the embedded host control plane. */
  readonly host: string
  /** The folder that has a subfolder for each embedded member on this machine. */
  readonly members: string
  /** The folder with the CA and the serving certificate of the HTTPS listener. */
  readonly tls: string
  readonly hostKubeconfig: string
  /** The file from which the CLI reads the endpoint and token. */
  readonly clientFile: string
  readonly operatorLog: string
  /** The file with the output of `kobe up --detach`, which would otherwise go to the terminal. */
  readonly detachedLog: string
  /** The file with the ports and other settings that are kept across restarts. */
  readonly settingsFile: string
}

/** Further entries of the state directory, which the embedded backend and the diagnostics store create. */
const OTHER_ENTRIES = ['shared', 'compile-cache', 'diagnostics']
const TLS_FILES: readonly string[] = [...ENTRY_NAMES, 'serving.crt', 'serving.key', 'lock']

const entriesOf = ({ path, ...entries }: StateDir): string[] => [
  ...Object.values(entries),
  ...OTHER_ENTRIES.map((name) => join(path, name)),
]

const ignoreLines = (dir: StateDir): string[] => [...entriesOf(dir), MARKER].map((entry) => `/${basename(entry)}`)
const ignoreOwn = (dir: StateDir): string => ['# Created by Kobe', ...ignoreLines(dir), ''].join('\n')

function readIgnoreFile({ path }: StateDir): string {
  const file = join(path, '.gitignore')
  return existsSync(file) ? readFileSync(file, 'utf8') : ''
}

/** Returns a warning if the directory has a `.gitignore` of the user's that does not list Kobe's entries. */
export function gitWarning(dir: StateDir): string | undefined {
  const lines = readIgnoreFile(dir).split(/\r?\n/)
  const missing = ignoreLines(dir).filter((line) => !lines.includes(line) && !lines.includes(line.slice(1)))
  if (missing.length === 0 || lines.includes('*') || lines.includes('/*')) return undefined
  return `git may not ignore the private keys in ${dir.path}; add these lines to its .gitignore: ${missing.join(' ')}`
}

function foreignEntries(dir: StateDir): string[] {
  // List the entries before looking for the marker file. Another Kobe that starts at the same time writes the marker
  // first, so its entries are never mistaken for the user's.
  const taken = entriesOf(dir).filter(hasContent)
  return taken.length === 0 || isKobeState(dir.path) ? [] : taken
}

/** Throws a `ConfigError` if the directory is not Kobe's, and Kobe would overwrite or delete something in it. */
export function refuseForeignEntries(dir: StateDir): void {
  const taken = foreignEntries(dir)
  if (taken.length === 0) return
  const names = taken.map((entry) => basename(entry)).join(', ')
  throw new ConfigError(
    `${dir.path} is not a state directory of Kobe, and Kobe would overwrite or delete ${names} in it; nothing was changed. ` +
      `Choose another --state-dir. If Kobe did create them, create the empty file ${join(dir.path, MARKER)} and try again`,
  )
}

/** Removes only Kobe's own entries: `--state-dir` may name a directory with other files, or a mount point. */
export function removeStateDir(dir: StateDir): void {
  for (const entry of entriesOf(dir)) if (entry !== dir.tls) remove(entry)
  removeTlsFiles(dir.tls)
  if ([IGNORE_ALL, ignoreOwn(dir)].includes(readIgnoreFile(dir))) remove(join(dir.path, '.gitignore'))
  remove(join(dir.path, MARKER))
  if (existsSync(dir.path) && realpathSync(dir.path) !== process.cwd()) removeIfEmpty(dir.path)
}

const remove = (path: string): void => rmSync(path, { recursive: true, force: true })

/** Removes only the TLS files that Kobe writes, because users may keep their own certificates in the same folder. */
function removeTlsFiles(folder: string): void {
  for (const name of existsSync(folder) ? readdirSync(folder) : []) {
    if (TLS_FILES.includes(name.replace(/\.\w+\.tmp$/, ''))) remove(join(folder, name))
  }
  removeIfEmpty(folder)
}

function removeIfEmpty(path: string): void {
  try {
    rmdirSync(path)
  } catch (error) {
    if (!['ENOENT', 'ENOTEMPTY', 'EBUSY', 'ENOTDIR'].includes(codeOf(error))) throw error
  }
}

/**
 * Creates the state directory, or marks an existing directory as Kobe's. With `onlyAdds`, the caller promises to
 * overwrite nothing, so the directory is accepted even if the user's entries have the same names as Kobe's.
 */
export function openStateDir(path: string, { onlyAdds = false } = {}): StateDir {
  const dir = stateDirAt(path)
  if (!onlyAdds) refuseForeignEntries(dir)
  try {
    const isNew = !existsSync(dir.path)
    makeFolder(dir.path)
    if (foreignEntries(dir).length === 0) markStateDir(dir)
    // Add a .gitignore, because the directory holds keys and tokens, and by default it is inside the user's project.
    createIfPossible(join(dir.path, '.gitignore'), isNew ? IGNORE_ALL : ignoreOwn(dir))
  } catch (error) {
    const why = errorMessage(error)
    throw new ConfigError(`cannot create the state directory ${dir.path} (${why}); choose another with --state-dir`)
  }
  return dir
}

export const markStateDir = (dir: StateDir): void => createIfPossible(join(dir.path, MARKER), '')

function createIfPossible(path: string, text: string): void {
  try {
    if (lstatSync(path, { throwIfNoEntry: false }) === undefined) writeWholeSync(path, text)
  } catch (error) {
    // Ignore a full or read-only disk. `kobe up` reports a full disk itself, and an operator that was given a
    // certificate may never write here.
    if (!['ENOSPC', 'EROFS', 'EACCES'].includes(codeOf(error))) throw error
  }
}

export const memberNames = ({ members }: StateDir): string[] =>
  (existsSync(members) ? readdirSync(members, { withFileTypes: true }) : [])
    .filter((entry) => entry.isDirectory())
    .map(({ name }) => name)

/** Returns the paths in a state directory, without reading or writing anything. */
export function stateDirAt(path: string): StateDir {
  const root = resolve(path)
  return {
    path: root,
    lockFile: join(root, LOCK_FILE),
    host: join(root, 'host'),
    members: join(root, 'members'),
    tls: join(root, 'tls'),
    hostKubeconfig: join(root, 'host.kubeconfig'),
    clientFile: join(root, CLIENT_FILE),
    operatorLog: join(root, 'operator.log'),
    detachedLog: join(root, 'up.log'),
    settingsFile: join(root, 'settings.json'),
  }
}
