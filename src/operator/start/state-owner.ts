/** Decides whether a directory holds Kobe's state, because `--state-dir` may name any directory of the user. */

import { X509Certificate } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { LOCK_FILE } from '../../client/config-files.ts'

/** An empty file, so that a full disk cannot damage it. It is written before any other entry, and removed last. */
export const MARKER = '.kobe-state'
export const IGNORE_ALL = '# Created by Kobe\n*\n'

/** Earlier releases wrote no marker, so their state is recognized by any one file with content that only Kobe writes. */
export function isKobeState(root: string): boolean {
  const text = (...path: string[]) => readFileSync(join(root, ...path), 'utf8')
  const hasKeys = (path: string, ...keys: string[]) => keys.every((key) => key in JSON.parse(text(path)))
  const isMember = (folder: string) => hasKeys(join(folder, 'member.json'), 'uid', 'isolation', 'everReady')
  const signs = [
    () => existsSync(join(root, MARKER)),
    () => text('.gitignore') === IGNORE_ALL,
    () => hasKeys(LOCK_FILE, 'pid', 'startTime'),
    () => hasKeys('settings.json', 'storage', 'hostPort', 'httpsPort', 'httpPort'),
    () => isMember('host'),
    () => readdirSync(join(root, 'members')).some((name) => holds(() => isMember(join('members', name)))),
    () => /^CN=kobe( \d{4}-.*)?$/.test(new X509Certificate(text('tls', 'ca.crt')).subject),
    () => isFromFirstRelease(new X509Certificate(text('tls', 'serving.crt'))),
  ]
  return signs.some(holds)
}

/** An empty file or folder holds nothing that could be lost. One that cannot be read may. */
export function hasContent(path: string): boolean {
  const isEmpty = () => (statSync(path).isDirectory() ? readdirSync(path).length === 0 : statSync(path).size === 0)
  return existsSync(path) && !holds(isEmpty)
}

const isFromFirstRelease = (serving: X509Certificate): boolean =>
  serving.issuer === 'CN=kubernetes' && serving.checkHost('localhost') !== undefined

function holds(check: () => boolean): boolean {
  try {
    return check()
  } catch {
    // A file that is missing, unreadable or in another format proves nothing.
    return false
  }
}
