/** The login for a registry in the key `.dockerconfigjson` of a Secret. */
import { isRecord } from '../base/is-record.ts'

/** Docker Hub has several names, and containerd connects to this one. */
export const canonicalHost = (host: string): string => host.replace(/^(index\.)?docker\.io$/, 'registry-1.docker.io')

interface Login {
  readonly username: string
  readonly password: string
}

/** Returns undefined if the text has no login for the host, or is not JSON. */
export function dockerLogin(text: string | undefined, host: string): Login | { readonly auth: string } | undefined {
  const hostOf = (key: string): string => canonicalHost(key.replace(/^https?:\/\//, '').replace(/\/.*/, ''))
  const entry = Object.entries(loginsIn(text)).find(([key]) => hostOf(key) === canonicalHost(host))?.[1]
  if (!isRecord(entry)) return undefined
  const { username, password, auth } = entry
  if (username && password) return { username: String(username), password: String(password) }
  return auth ? { auth: String(auth) } : undefined
}

function loginsIn(text: string | undefined): object {
  try {
    return JSON.parse(text ?? '{}').auths ?? {}
  } catch {
    // The parser's message would quote the password. The caller reports that there is no login.
    return {}
  }
}
