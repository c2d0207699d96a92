/** Provides the ID token of a kubeconfig user with `auth-provider: oidc`, and renews it with the refresh token, as kubectl does. */

import { isDeepStrictEqual } from 'node:util'
import { isRecord } from '../../base/is-record.ts'
import { parseJson } from '../../base/parse-json.ts'
import type { Clock } from '../clock.ts'
import { type CredentialSource, KubeconfigError } from './connection.ts'
import { type Fields, fieldsOf, type KubeconfigSource, readerOf, text } from './kubeconfig-fields.ts'
import { type Issued, sharedLogin } from './shared-login.ts'

/** kubectl renews a token ten seconds before its end. Kobe is earlier, so that the two do not spend one refresh token. */
const RENEW_EARLY_MS = 30_000

/** Returns when a token is due for renewal. The lifetime of a new one counts from now, because this machine's clock may be wrong. */
function dueAt(idToken: string, receivedAt?: number): number {
  const claims = parseJson(Buffer.from(idToken.split('.')[1] ?? '', 'base64url').toString())
  const { exp = 0, iat = 0 } = isRecord(claims) ? claims : {}
  const lifetimeMs = (Number(exp) - Number(iat)) * 1000
  const end = receivedAt === undefined ? Number(exp) * 1000 : receivedAt + lifetimeMs
  return end - Math.min(RENEW_EARLY_MS, lifetimeMs / 2)
}

const issued = (idToken: string, expiresAt: number): Issued => ({
  credentials: { headers: { authorization: `Bearer ${idToken}` } },
  expiresAt,
})

const issuerOf = (config: Fields): unknown[] => [config['idp-issuer-url'], config['client-id']]

/** @throws KubeconfigError if the provider is not `oidc`. */
export function oidcCredentials(
  { name, user, isSameServer }: { readonly name: string; readonly user: Fields; isSameServer(): boolean },
  { origin, directory }: KubeconfigSource,
  clock: Clock,
): CredentialSource {
  const provider = fieldsOf(user['auth-provider'])
  if (provider['name'] !== 'oidc')
    throw new KubeconfigError(
      'kubeconfig: users[].user.auth-provider must be oidc, as for kubectl; use the credential plugin of your cloud in its place',
    )
  const config = fieldsOf(provider['config'])
  // A renewal may use up the refresh token, so there is none unless the new one can be stored.
  if (origin === undefined) return { credentials: async () => issued(text(config, 'id-token') ?? '', 0).credentials }

  async function issue(previous: Issued | undefined): Promise<Issued> {
    let receivedAt: number | undefined
    const isUsable = (stored: Fields): boolean => {
      const idToken = text(stored, 'id-token') ?? ''
      const wasUsed =
        issued(idToken, 0).credentials.headers['authorization'] === previous?.credentials.headers['authorization']
      return !wasUsed && clock.now() < dueAt(idToken)
    }
    const renew = async (stored: Fields, requireStorable: () => Promise<void>): Promise<Fields | undefined> => {
      if (!isSameServer() || !isDeepStrictEqual(issuerOf(stored), issuerOf(config)))
        throw new KubeconfigError(`kubeconfig: the user ${name} now belongs to another server or issuer`, {
          fix: 'restore the kubeconfig of this cluster',
        })
      if (isUsable(stored)) return undefined
      await requireStorable()
      const { refreshTokens } = await import('./oidc-refresh.ts')
      const tokens = await refreshTokens(stored, readerOf(directory).pem(stored, 'idp-certificate-authority'))
      receivedAt = clock.now()
      return tokens
    }
    const current = previous === undefined && isUsable(config) ? config : await origin?.renewLogin(name, renew)
    const idToken = text(current ?? {}, 'id-token') ?? ''
    if (idToken === '')
      throw new KubeconfigError('kubeconfig: the issuer has sent no ID token; a login needs the scope openid')
    return issued(idToken, dueAt(idToken, receivedAt))
  }
  return sharedLogin([name, issuerOf(config)], issue, clock)
}
