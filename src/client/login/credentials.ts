/** Turns a stored login into the Authorization header of each request. The OIDC and SSH code is loaded only when it is needed. */
import { once } from '../../base/once.ts'
import type { Environment } from '../../config.ts'
import type { ApiTarget, Credentials } from '../transport.ts'
import { notLoggedIn, type OidcLogin, readLogin, type SshLogin } from './logins.ts'

/**
 * Returns credentials for the login stored at `path`. The file is read only on first use, so that `kobe login` and
 * `kobe logout` still work if it is damaged.
 */
export function storedCredentials(path: string, target: ApiTarget, env: Environment): Credentials {
  const stored = once(() => {
    const login = readLogin(path)
    if (login === undefined) throw notLoggedIn('you have logged out')
    return login.method === 'oidc' ? oidcCredentials(login, path) : sshCredentials(login, target, env)
  })
  return {
    fix: 'run `kobe login` again, or `kobe logout` to use a saved token',
    authorize: async (request) => await stored().authorize(request),
    lastToken: () => stored().lastToken?.(),
    renew: async (refused) => (await stored().renew?.(refused)) === true,
  }
}

function oidcCredentials(stored: OidcLogin, path: string): Omit<Credentials, 'fix'> {
  let login = stored
  let renewal: Promise<OidcLogin> | undefined
  const header = (): string => `Bearer ${login.idToken}`
  const renew = async (): Promise<void> => {
    renewal ??= import('./oidc.ts')
      .then(({ renewLogin }) => renewLogin(path, login))
      .finally(() => {
        renewal = undefined
      })
    login = await renewal
  }
  return {
    async authorize() {
      if (Date.now() >= login.renewAt) await renew()
      return header()
    },
    lastToken: () => (login.refreshToken === undefined ? login.idToken : undefined),
    async renew(refused) {
      if (refused === header() && login.refreshToken !== undefined) await renew()
      return refused !== header()
    },
  }
}

export function sshCredentials(login: SshLogin, target: ApiTarget, env: Environment): Credentials {
  const signer = once(async () => (await import('./ssh.ts')).createSigner(login, target, env))
  return {
    fix: 'run `kobe login --ssh` to find a key that is accepted',
    authorize: async (request) => await (await signer())(request),
  }
}
