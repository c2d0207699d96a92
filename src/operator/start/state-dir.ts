/** The layout of the state directory. */

import { existsSync, readFileSync, rmdirSync, rmSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { errorMessage } from '../../base/error-message.ts'
import { LOCK_FILE } from '../../client/config-files.ts'
import { makeFolder } from '../../client/make-folder.ts'
import { CLIENT_FILE } from '../../client/target.ts'
import { ConfigError } from '../../config.ts'

export interface StateDir {
  readonly path: string
  /** PID and start time of the running `kobe up`. */
  readonly lockFile: string
  /** The host control plane: keys, data, log. */
  readonly host: string
  /** One folder per member, and the process that hosts shared ones. */
  readonly members: string
  /** CA and serving certificate of the HTTPS listener. */
  readonly tls: string
  readonly hostKubeconfig: string
  /** Endpoint and token for the CLI. */
  readonly clientFile: string
  readonly operatorLog: string
  /** What `kobe up --detach` would have printed on a terminal. */
  readonly detachedLog: string
  /** Ports and other choices that a restart keeps. */
  readonly settingsFile: string
}

const IGNORE_ALL = '# Created by Kobe\n*\n'
/** Created by the embedded backend and the diagnostics store. */
const OTHER_ENTRIES = ['shared', 'compile-cache', 'diagnostics']

/** Removes only Kobe's own entries: `--state-dir` may name a directory with other files, or a mount point. */
export function removeStateDir({ path, ...entries }: StateDir): void {
  for (const entry of [...Object.values(entries), ...OTHER_ENTRIES.map((name) => join(path, name))]) {
    rmSync(entry, { recursive: true, force: true })
  }
  const ignoreFile = join(path, '.gitignore')
  if (existsSync(ignoreFile) && readFileSync(ignoreFile, 'utf8') === IGNORE_ALL) rmSync(ignoreFile)
  try {
    rmdirSync(path)
  } catch (error) {
    if (!['ENOENT', 'ENOTEMPTY', 'EBUSY', 'ENOTDIR'].includes(String((error as NodeJS.ErrnoException).code)))
      throw error
  }
}

export function openStateDir(path: string): StateDir {
  const root = resolve(path)
  try {
    const isNew = !existsSync(root)
    makeFolder(root)
    // The directory holds keys and tokens, and by default it is inside the user's project.
    if (isNew) writeFileSync(join(root, '.gitignore'), IGNORE_ALL)
  } catch (error) {
    const why = errorMessage(error)
    throw new ConfigError(`cannot create the state directory ${root} (${why}); choose another with --state-dir`)
  }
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
