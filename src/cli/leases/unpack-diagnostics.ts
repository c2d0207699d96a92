/**
 * Unpacks a diagnostics bundle. Its content is untrusted, so the names in it are sanitized before they become file
 * names. An existing file is overwritten only with `force`.
 */

import { lstatSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { codeOf } from '../../base/error-code.ts'
import { errorMessage } from '../../base/error-message.ts'
import { isRecord } from '../../base/is-record.ts'
import { makeFolder } from '../../client/make-folder.ts'
import { writePrivate } from '../../client/save-file.ts'
import { UserError } from '../user-error.ts'

interface BundleFile {
  /** The file's path relative to the output folder, with `/` as the separator. */
  readonly path: string
  readonly content: string
}

interface Log {
  readonly namespace?: unknown
  readonly pod?: unknown
  readonly container?: unknown
  readonly text?: unknown
}

/**
 * Returns the files to write for a bundle: `bundle.json` with all of it, and one file for each resource kind and each
 * log. A log entry without text appears only in `bundle.json`.
 */
export function bundleFiles(bundle: Readonly<Record<string, unknown>>): readonly BundleFile[] {
  const { resources, logs } = bundle
  const files = [
    { path: 'bundle.json', content: jsonText(bundle) },
    ...Object.entries(isRecord(resources) ? resources : {}).map(([name, items]) => ({
      path: `resources/${plainName(name)}.json`,
      content: jsonText(items),
    })),
    ...(Array.isArray(logs) ? logs : []).flatMap(logFile),
  ]
  return withoutClashes(files)
}

function logFile(log: unknown): BundleFile[] {
  const { namespace, pod, container, text } = (isRecord(log) ? log : {}) as Log
  if (typeof text !== 'string') return []
  return [{ path: `logs/${[namespace, pod, container].map(plainName).join('_')}.log`, content: text }]
}

const jsonText = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`

const MAX_PART_LENGTH = 80

/**
 * Turns an untrusted name into a safe file name. Only letters, digits, dashes and single non-leading dots are kept, so
 * that `..` and `a/b` cannot traverse directories.
 */
export function plainName(name: unknown): string {
  const plain = String(name ?? '').replaceAll(/[^A-Za-z0-9.-]|\.{2,}/g, '_')
  return plain.replace(/^[.-]+/, '_').slice(0, MAX_PART_LENGTH) || '_'
}

/**
 * Makes the paths unique by adding a number. Sanitized names can collide, and on a case-insensitive file system so can
 * names that differ only in case.
 */
function withoutClashes(files: readonly BundleFile[]): readonly BundleFile[] {
  const taken = new Set<string>()
  return files.map(({ path, content }) => {
    let free = path
    for (let n = 2; taken.has(free.toLowerCase()); n += 1) free = path.replace(/(\.\w+)$/, `-${n}$1`)
    taken.add(free.toLowerCase())
    return { path: free, content }
  })
}

/** Writes the files (mode 0600, directories 0700) and returns their paths. Without `force`, writes nothing if any exists. */
export function writeBundle(folder: string, files: readonly BundleFile[], force: boolean): readonly string[] {
  const targets = files.map(({ path, content }) => ({ path: join(folder, path), content }))
  const standing = force ? undefined : targets.find(({ path }) => lstatOf(path) !== undefined)
  if (standing !== undefined) throw alreadyThere(standing.path)
  for (const inside of new Set(targets.map(({ path }) => dirname(path)))) makeOwnFolder(inside)
  for (const { path, content } of targets)
    force ? writePrivate(path, content, { isTransient: true }) : writeNew(path, content)
  return targets.map(({ path }) => path)
}

/** Creates a folder for the bundle's files. A symlink at that path is refused, wherever it points. */
function makeOwnFolder(folder: string): void {
  if (lstatOf(folder)?.isSymbolicLink() === true) {
    throw new UserError(`${folder} is a link`, { fix: 'remove it, or choose another --output-dir' })
  }
  try {
    makeFolder(folder)
  } catch (cause) {
    const why = errorMessage(cause)
    throw new UserError(`cannot create ${folder}`, { why, fix: 'choose another --output-dir', cause })
  }
}

function writeNew(path: string, content: string): void {
  try {
    // The flag `wx` makes the write fail if the path exists, even as a symlink.
    writeFileSync(path, content, { flag: 'wx', mode: 0o600 })
  } catch (cause) {
    if (codeOf(cause) === 'EEXIST') throw alreadyThere(path)
    const why = errorMessage(cause)
    throw new UserError(`cannot write ${path}`, { why, fix: 'choose another --output-dir', cause })
  }
}

const lstatOf = (path: string) => lstatSync(path, { throwIfNoEntry: false })

const alreadyThere = (path: string): UserError =>
  new UserError(`${path} already exists`, { fix: 'choose another --output-dir, or overwrite it with --force' })
