/** Finds the login for a registry in the `.dockerconfigjson` value of a Secret. */
import { isRecord } from '../base/is-record.ts'

/** Maps Docker Hub's alternative host names to `registry-1.docker.io`, which is the one that containerd connects to. */
export const canonicalHost = (host: string): string => host.replace(/^(index\.)?docker\.io$/, 'registry-1.docker.io')

interface Login {
  readonly username: string
  readonly password: string
}

/** Returns the login for `host` from a Docker config, or undefined if the config has none or is not valid JSON. */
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
    // The parse error is dropped, because its message could quote the password. The caller reports that there is no login.
    return {}
  }
}
