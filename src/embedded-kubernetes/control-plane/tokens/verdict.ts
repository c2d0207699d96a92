/** The result of verifying a bearer token. */
import type { UserInfo } from '../auth/user.ts'

/** The default issuer of ServiceAccount tokens, which is also this server's audience. */
export const ISSUER = 'https://kubernetes.default.svc.cluster.local'

/** The token's user and audiences, or the reason why it was rejected. */
export type TokenVerdict =
  | { readonly user: UserInfo; readonly audiences: readonly string[] }
  | { readonly user?: undefined; readonly error: string }

export const NOT_A_TOKEN: TokenVerdict = { error: 'invalid bearer token' }
