/**
 * Describes how to reach one API server: its address, its CA and the client's credentials. `kubeconfig.ts` and
 * `in-cluster.ts` create such a `Connection`.
 */

import { isKubeError } from '../errors.ts'

/** The idle time after which TCP probes a connection. client-go uses the same. */
export const KEEP_ALIVE_PROBE_MS = 30_000

export interface Credentials {
  /** The headers to send with every request, such as `authorization` and the impersonation headers. */
  readonly headers: Readonly<Record<string, string | string[]>>
  /** `cert` and `key` are the client certificate and its private key, in PEM. */
  readonly cert?: string
  readonly key?: string
}

export interface Connection {
  /** The server's URL as `https://host:port`, followed by the path under which the API is served, if any. */
  readonly server: string
  /** The namespace of the kubeconfig context or the service account. It is absent if the context names none. */
  readonly namespace?: string
  readonly trust: {
    /** The CA in PEM. Defaults to the well-known authorities. */
    readonly ca?: string
    /** The name that the certificate must carry, when it is not the host of `server`. */
    readonly servername?: string
    /** Whether a server certificate that fails verification is rejected. The default is true. */
    readonly rejectUnauthorized?: boolean
    /** The key exchanges to offer. Defaults to those of Node.js. */
    readonly ecdhCurve?: string
  }
  /** Returns the current credentials. The client calls this before every request, because tokens rotate. */
  credentials(): Promise<Credentials>
  /** The client calls this when the server has rejected the given credentials with a 401. */
  rejected?(credentials: Credentials): void
  /** The `proxy-url` of the kubeconfig, or else the proxy that the environment variables name. */
  readonly proxy?: URL
  /** The `proxy-url` of the kubeconfig, exactly as it is written there. */
  readonly proxyUrl?: string
}

export type CredentialSource = Pick<Connection, 'credentials' | 'rejected'>

/** The error for a kubeconfig or a service account that cannot be used. Its message names the field and says what to do. */
export class KubeconfigError extends Error {
  override readonly name = 'KubeconfigError'
  readonly code = 'InvalidKubeconfig'
  /** What to do about credentials that cannot be had, if a new login would not help. */
  readonly fix: string | undefined

  constructor(message: string, { fix, ...options }: ErrorOptions & { readonly fix?: string | undefined } = {}) {
    super(message, options)
    this.fix = fix
  }
}

/** Returns true if a request has failed because there were no credentials, or because the server has rejected them. */
export const isLoginError = (error: unknown): boolean =>
  isKubeError(error) && (error.code === 'Unauthorized' || error.cause instanceof KubeconfigError)

const LOG_IN = 'log in again, and check the result with `kubectl get nodes`'

const ownFixOf = (error: unknown): string | undefined =>
  isKubeError(error) && error.cause instanceof KubeconfigError ? error.cause.fix : undefined

/** Returns the advice for a login error. */
export const loginFixOf = (error: unknown): string => ownFixOf(error) ?? LOG_IN

/** Returns what a process that keeps waiting for the login adds to the message of an error. */
export const whileWaitingAfter = (error: unknown): string =>
  isLoginError(error)
    ? `; ${ownFixOf(error) ?? 'your login may have expired, so log in again in another terminal'}`
    : ''
