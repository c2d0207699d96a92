/** Shares one TLS context between the connections of a client, because parsing the certificates costs about as much as a handshake. */
import { createSecureContext, type SecureContext } from 'node:tls'
import type { Connection, Credentials } from './connection.ts'

export const MIN_TLS_VERSION = 'TLSv1.2'

/**
 * A function that returns the TLS context for the given credentials.
 * @throws Error if the client certificate or its key cannot be parsed.
 */
export type SecureContextOf = (credentials: Credentials) => SecureContext

/** Returns a function that reuses one TLS context, and replaces it when the client certificate or its key is rotated. */
export function shareSecureContext({ trust: { ca, ecdhCurve } }: Connection): SecureContextOf {
  let last: { readonly credentials: Credentials; readonly context: SecureContext } | undefined
  return (credentials) => {
    const { cert, key } = credentials
    if (last === undefined || last.credentials.cert !== cert || last.credentials.key !== key)
      last = { credentials, context: createSecureContext({ minVersion: MIN_TLS_VERSION, ca, ecdhCurve, cert, key }) }
    return last.context
  }
}
