/** Looks up hosts in OpenSSH's known_hosts format. Wildcards and certificate authorities never match. */
import { createHmac } from 'node:crypto'

export interface HostKey {
  readonly type: string
  /** The public key, in base64. */
  readonly key: string
}

export const knownHostName = (host: string, port: number): string => (port === 22 ? host : `[${host}]:${port}`)

/** Returns the keys that are listed under any of the names, except those marked `@revoked`. */
export function hostKeys(knownHosts: string, names: readonly string[]): HostKey[] {
  const lines = knownHosts.split('\n').map((line) => line.trim().split(/\s+/))
  const revoked = new Set(lines.filter(([marker]) => marker === '@revoked').map((words) => words[3]))
  return lines.flatMap(([hosts = '', type = '', key = '']) => {
    const isListed = hosts.split(',').some((entry) => names.some((name) => matches(entry, name.toLowerCase())))
    return isListed && !hosts.startsWith('#') && !revoked.has(key) ? { type, key } : []
  })
}

function matches(entry: string, name: string): boolean {
  if (!entry.startsWith('|1|')) return entry.toLowerCase() === name
  const [, , salt = '', hash] = entry.split('|')
  return createHmac('sha1', Buffer.from(salt, 'base64')).update(name).digest('base64') === hash
}
