/** Creates directories at user-supplied paths. */

import { mkdirSync, statSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { codeOf } from '../base/error-code.ts'
import { flushSync } from '../net/write-file.ts'

/**
 * Creates a directory and its parents with mode 0700, like `mkdir -p`. It creates one level at a time, because Node's
 * recursive `mkdir` loops forever on file systems such as `/proc`. System errors are thrown unchanged.
 */
export function makeFolder(path: string): void {
  const missing: string[] = []
  for (let at = resolve(path); !isFolder(at); at = dirname(at)) missing.unshift(at)
  for (const folder of missing) makeOne(folder)
}

/** Reports whether the path is a directory. An inaccessible path counts as missing, so that `mkdir` reports the error. */
const isFolder = (path: string): boolean => path === dirname(path) || statOf(path)?.isDirectory() === true

const INACCESSIBLE = new Set(['EACCES', 'ENOTDIR', 'ELOOP', 'ENAMETOOLONG'])

function statOf(path: string) {
  try {
    return statSync(path, { throwIfNoEntry: false })
  } catch (error) {
    if (INACCESSIBLE.has(codeOf(error))) return undefined
    throw error
  }
}

function makeOne(folder: string): void {
  try {
    mkdirSync(folder, { mode: 0o700 })
  } catch (error) {
    // It is not an error if another process has created the directory in the meantime.
    if (codeOf(error) !== 'EEXIST' || statOf(folder)?.isDirectory() !== true) throw error
  }
  // A power cut could otherwise take the new directory, and with it the files in it that were synced.
  flushSync(dirname(folder))
}
