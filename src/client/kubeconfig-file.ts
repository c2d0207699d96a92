/** Writes credential files atomically, with mode 0600 from the start. */
import { chmodSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { KobeError } from './errors.ts'
import { makeFolder } from './make-folder.ts'

/** Explains where the paths come from. */
const WRITE_FIX =
  'choose a writable location: kubeconfigs go under HOME or to --kubeconfig, settings under XDG_CONFIG_HOME or HOME'

/** Writes a temporary file and renames it. Creates the directory with mode 0700. Throws `KobeError` `file`. */
export function writePrivate(path: string, content: string): void {
  const temporary = `${path}.${process.pid}.tmp`
  try {
    makeFolder(dirname(path))
    writeFileSync(temporary, content, { mode: 0o600 })
    chmodSync(temporary, 0o600)
    renameSync(temporary, path)
  } catch (cause) {
    rmSync(temporary, { force: true })
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new KobeError('file', `cannot write ${path}`, { why, fix: WRITE_FIX, cause })
  }
}

export interface TemporaryFile {
  readonly path: string
  remove(): void
}

/** Writes into a new private temporary directory. */
export function writeTemporary(name: string, content: string): TemporaryFile {
  let folder: string
  try {
    folder = mkdtempSync(join(tmpdir(), 'kobe-'))
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause)
    throw new KobeError('file', `cannot write to ${tmpdir()}`, {
      why,
      fix: 'set TMPDIR to a writable directory',
      cause,
    })
  }
  const path = join(folder, name)
  writePrivate(path, content)
  return { path, remove: () => rmSync(folder, { recursive: true, force: true }) }
}
