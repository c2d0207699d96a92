/**
 * Decides which requests are meant for a leased cluster. Kubeconfigs point at `/connect/<lease>`, but `kubectl proxy`,
 * `kubectl get --raw` and several client libraries drop the path of a server URL. Their requests are recognised by
 * their token.
 */
import type { IncomingMessage } from 'node:http'
import { subprotocolToken } from '../../net/relay-headers.ts'
import { bearerOf } from '../auth/credential-verifier.ts'

export interface ConnectRoute {
  /**
   * The name of the lease, or undefined if neither the path nor a lease token gives it. A ServiceAccount token may
   * still identify the lease.
   */
  readonly leaseName: string | undefined
  /**
   * The path and query to send to the cluster, without the `/connect/<lease>` prefix. They are not decoded, because
   * that would change their meaning.
   */
  readonly target: string
  readonly token: string | undefined
}

const CONNECT_PATH = /^\/+connect\/([^/?#]+)([^#]*)$/
const KOBE_API_PATH = /^\/+v1(?:[/?]|$)/
const KUBERNETES_PATH = /^\/(?:apis?|version|openapi|openid)(?:[/?]|$)/
const CLIENT_GO_AGENT = ' kubernetes/'

/** Returns the lease, path and token of a request for a leased cluster, or undefined if the request is for Kobe itself. */
export function routeOf(
  { url = '', headers }: Pick<IncomingMessage, 'url' | 'headers'>,
  leaseOfToken: (token: string) => string | undefined,
): ConnectRoute | undefined {
  if (KOBE_API_PATH.test(url) || !url.startsWith('/')) return undefined
  const token = bearerOf(headers.authorization) ?? subprotocolToken(headers['sec-websocket-protocol'])
  const [, named, rest = ''] = CONNECT_PATH.exec(url) ?? []
  if (named !== undefined) return { leaseName: named, target: rest.startsWith('/') ? rest : `/${rest}`, token }
  if (token === undefined) return undefined
  const leaseName = leaseOfToken(token)
  return leaseName !== undefined || expectsKubernetes(url, headers) ? { leaseName, target: url, token } : undefined
}

/**
 * Reports whether a request with an unknown token is meant for a Kubernetes API server, judging by its path or a
 * client-go User-Agent. Kobe and Kubernetes both serve `/readyz` and `/metrics`. A monitor that sends its own token
 * wants Kobe's, whereas kubectl with the token of an ended lease must not take Kobe's health for that of its cluster.
 */
function expectsKubernetes(url: string, headers: IncomingMessage['headers']): boolean {
  return KUBERNETES_PATH.test(url) || headers['user-agent']?.includes(CLIENT_GO_AGENT) === true
}

const STREAM = /^[^?]*\/(?:pods|services|nodes)\/[^/?]+\/(exec|attach|portforward|proxy|log)(?:[/?]|$)/
const WATCH = /^\/(?:api|apis\/[^/?]+)\/[^/?]+\/watch\/|[?&]watch=(?:true|1)(?:&|$)/i

/** Returns the streaming subresource that a path names (`exec`, `attach`, `portforward`, `proxy` or `log`), or undefined. */
export const streamOf = (target: string): string | undefined => STREAM.exec(target)?.[1]

export const isWatch = (target: string): boolean => WATCH.test(target) && streamOf(target) === undefined
