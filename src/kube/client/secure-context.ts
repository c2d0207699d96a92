/** One TLS context for all connections of a client, because parsing the certificates costs about as much as a handshake. */
import { createSecureContext, type SecureContext } from 'node:tls'
import type { Connection, Credentials } from './connection.ts'

export const MIN_TLS_VERSION = 'TLSv1.2'

/** @throws Error if the client certificate or its key cannot be read */
export type SecureContextOf = (credentials: Credentials) => SecureContext

/** The context is replaced when the client certificate is rotated. */
export function shareSecureContext({ trust: { ca, ecdhCurve } }: Connection): SecureContextOf {
  let last: { readonly credentials: Credentials; readonly context: SecureContext } | undefined
  return (credentials) => {
    const { cert, key } = credentials
    if (last === undefined || last.credentials.cert !== cert || last.credentials.key !== key)
      last = { credentials, context: createSecureContext({ minVersion: MIN_TLS_VERSION, ca, ecdhCurve, cert, key }) }
    return last.context
  }
}
