/** What `kobe login` stores: one private file for each endpoint, so that a login is never used for another one. */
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
  /** Epoch milliseconds on this machine's clock, shortly before the ID token expires. */
  readonly renewAt: number
}

export interface SshLogin {
  readonly method: 'ssh'
  /** Default: the first Ed25519 key. */
  readonly fingerprint?: string | undefined
  /** Default: the agent's keys and `~/.ssh/id_ed25519`. */
  readonly keyFile?: string | undefined
  /** Default: what the server says. */
  readonly audience?: string | undefined
}

export type Login = OidcLogin | SshLogin

export const loginPath = (configHome: string, endpoint: string): string =>
  join(configHome, 'kobe', 'logins', `${encodeURIComponent(new URL(endpoint).href.replace(/\/+$/, ''))}.json`)

/** Throws `KobeError` `config` if the file is damaged. */
export function readLogin(path: string): Login | undefined {
  if (!existsSync(path)) return undefined
  const login: Partial<Login> = parseJson(readUserFile(path)).value
  if (login.method === 'ssh' || (login.method === 'oidc' && typeof login.idToken === 'string')) return login as Login
  throw new KobeError('config', `${path} is not a login`, { fix: 'run `kobe login` again' })
}

export const notLoggedIn = (message: string, why?: string, fix = 'run `kobe login`'): KobeError =>
  new KobeError('refused', message, { status: 401, reason: 'unauthorized', why, fix })
