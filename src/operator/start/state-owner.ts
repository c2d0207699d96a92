/** Decides whether a directory holds Kobe's state, because `--state-dir` may name any directory of the user. */

import { X509Certificate } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { LOCK_FILE } from '../../client/config-files.ts'
import { isFirstServingCertificate } from '../../migrations/format-1-certificate.ts'

/**
 * The file that marks a directory as Kobe's. It is empty, so that a full disk cannot truncate it, and is written first
 * and removed last.
 */
export const MARKER = '.kobe-state'
export const IGNORE_ALL = '# Created by Kobe\n*\n'

/**
 * Reports whether Kobe created the state in this directory. The marker file may be missing, so any one file with
 * content that only Kobe writes counts too.
 */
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
    () => isFirstServingCertificate(new X509Certificate(text('tls', 'serving.crt'))),
  ]
  return signs.some(holds)
}

/**
 * Reports whether deleting the path could lose data. That is so unless it is missing or empty. An unreadable path
 * counts as having data.
 */
export function hasContent(path: string): boolean {
  const isEmpty = () => (statSync(path).isDirectory() ? readdirSync(path).length === 0 : statSync(path).size === 0)
  return existsSync(path) && !holds(isEmpty)
}

function holds(check: () => boolean): boolean {
  try {
    return check()
  } catch {
    // The check fails if its file is missing, unreadable or in another format.
    return false
  }
}
