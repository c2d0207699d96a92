/**
 * Describes how to reach one API server: its address, its CA and the client's credentials. `kubeconfig.ts` and
 * `in-cluster.ts` create such a `Connection`.
 */
import { readFile } from 'node:fs/promises'
import type { Agent } from 'node:http'
import type { Clock } from '../clock.ts'

export interface Credentials {
  /** The headers to send with every request, such as `authorization` and the impersonation headers. */
  readonly headers: Readonly<Record<string, string | string[]>>
  /** `cert` and `key` are the client certificate and its private key, in PEM. */
  readonly cert?: string
  readonly key?: string
  /** An HTTP agent that connects through a proxy. If it is set, the client uses it instead of its own agents. */
  readonly agent?: Agent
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
  /**
   * The proxy that the environment variables name. A `proxy-url` in the kubeconfig takes precedence, and is applied
   * through `Credentials.agent`.
   */
  readonly proxy?: URL
  /** The `proxy-url` of the kubeconfig, exactly as it is written there. */
  readonly proxyUrl?: string
}

/** The error for a kubeconfig or a service account that cannot be used. Its message names the field and says what to do. */
export class KubeconfigError extends Error {
  override readonly name = 'KubeconfigError'
  readonly code = 'InvalidKubeconfig'
}

/**
 * How long a token from a file is cached. A minute is enough because the kubelet rotates a projected token well before
 * it expires, and client-go uses the same interval.
 */
const TOKEN_FILE_MAX_AGE_MS = 60_000

/**
 * Returns a function that reads a bearer token from a file. It rereads the file at most once a minute, because the
 * token may be rotated.
 */
export function createTokenFile(path: string, clock: Clock): () => Promise<string> {
  let held: { token: string; readAt: number } | undefined
  return async () => {
    if (held === undefined || clock.monotonic() - held.readAt >= TOKEN_FILE_MAX_AGE_MS) {
      const token = (await readFile(path, 'utf8')).trim()
      if (token === '') throw new KubeconfigError(`the token file ${path} is empty`)
      held = { token, readAt: clock.monotonic() }
    }
    return held.token
  }
}
