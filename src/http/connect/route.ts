/**
 * Which requests are meant for a leased cluster. Kubeconfigs point at `/connect/<lease>`, but `kubectl proxy`, `kubectl get --raw`
 * and several client libraries drop the path of a server URL. Their requests are recognised by the token.
 */
import type { IncomingMessage } from 'node:http'
import { subprotocolToken } from '../../net/relay-headers.ts'
import { bearerOf } from '../auth/credential-verifier.ts'

export interface ConnectRoute {
  /** Undefined if neither the path nor a lease token names the lease. A ServiceAccount token may still identify it. */
  readonly leaseName: string | undefined
  /** Path and query for the cluster, exactly as they were sent: decoding them would change their meaning. */
  readonly target: string
  readonly token: string | undefined
}

const CONNECT_PATH = /^\/+connect\/([^/?#]+)([^#]*)$/
const KOBE_API_PATH = /^\/+v1(?:[/?]|$)/
const KUBERNETES_PATH = /^\/(?:apis?|version|openapi|openid)(?:[/?]|$)/
const CLIENT_GO_AGENT = ' kubernetes/'

/** Returns undefined if the request is for Kobe itself. */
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
 * Both servers have `/readyz` and `/metrics`. A monitor that sends some token of its own means Kobe's, while kubectl with the token
 * of an ended lease must not take Kobe's health for its cluster's.
 */
function expectsKubernetes(url: string, headers: IncomingMessage['headers']): boolean {
  return KUBERNETES_PATH.test(url) || headers['user-agent']?.includes(CLIENT_GO_AGENT) === true
}

const STREAM = /^[^?]*\/(?:pods|services|nodes)\/[^/?]+\/(exec|attach|portforward|proxy|log)(?:[/?]|$)/
const WATCH = /^\/(?:api|apis\/[^/?]+)\/[^/?]+\/watch\/|[?&]watch=(?:true|1)(?:&|$)/i

/** The subresource through which a request reaches into a container or a node, if it does. */
export const streamOf = (target: string): string | undefined => STREAM.exec(target)?.[1]

export const isWatch = (target: string): boolean => WATCH.test(target) && streamOf(target) === undefined
