/** Reads the logins that `kobe login` stores. Each endpoint has its own private file, so that a login is never sent to another endpoint. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { KobeError } from '../errors.ts'
import { parseJson, readUserFile } from '../user-file.ts'

export interface OidcLogin {
  readonly method: 'oidc'
  readonly issuer: string
  readonly clientId: string
  readonly idToken: string
  readonly refreshToken?: string | undefined
  /** When to renew the ID token, shortly before it expires, in epoch milliseconds on this machine's clock. */
  readonly renewAt: number
}

export interface SshLogin {
  readonly method: 'ssh'
  /** The fingerprint of the key to sign with. By default, the first Ed25519 key is used. */
  readonly fingerprint?: string | undefined
  /** The path of the key to sign with. By default, the SSH agent's keys and `~/.ssh/id_ed25519` are considered. */
  readonly keyFile?: string | undefined
  /** The audience that signatures are made for. By default, the client asks the server for it. */
  readonly audience?: string | undefined
}

export type Login = OidcLogin | SshLogin

export const loginPath = (configHome: string, endpoint: string): string =>
  join(configHome, 'kobe', 'logins', `${encodeURIComponent(new URL(endpoint).href.replace(/\/+$/, ''))}.json`)

/**
 * Returns the login stored at `path`, or undefined if there is none.
 * @throws KobeError with the code `config` if the file is damaged.
 */
export function readLogin(path: string): Login | undefined {
  if (!existsSync(path)) return undefined
  const login: Partial<Login> = parseJson(readUserFile(path)).value
  if (login.method === 'ssh' || (login.method === 'oidc' && typeof login.idToken === 'string')) return login as Login
  throw new KobeError('config', `${path} is not a login`, { fix: 'run `kobe login` again' })
}

export const notLoggedIn = (message: string, why?: string, fix = 'run `kobe login`'): KobeError =>
  new KobeError('refused', message, { status: 401, reason: 'unauthorized', why, fix })
