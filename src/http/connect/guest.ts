/**
 * Reads the address, CA and credential of a leased cluster from its admin kubeconfig, and keeps connections to it.
 * Callers of the proxy have only tokens and never get this credential.
 */

import { Agent } from 'node:https'
import { parse } from 'yaml'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { unbracketed } from '../../base/unbracketed.ts'
import type { Destination } from '../../net/relay.ts'
import { ConnectError, type ConnectErrorReason } from './status-body.ts'

export interface Guest {
  readonly hostname: string
  readonly port: number
  /** The path of the server URL, without a trailing slash. It is put before the path of every forwarded request. */
  readonly basePath: string
  readonly tls: GuestTls
  /** The bearer token that is sent to the cluster. It is absent if the kubeconfig has only a client certificate. */
  readonly token?: string
  /** The pool of keep-alive connections to the cluster. It is destroyed when the lease ends. */
  readonly agent: Agent
  /** A second pool of connections that present no client certificate, for requests that carry the caller's own token. */
  readonly tokenAgent: Agent
}

/**
 * Returns the connection for forwarding a request with the caller's own token.
 * IMPORTANT: Kobe's client certificate is left out. The cluster would prefer it to the token and make the caller an
 * administrator.
 */
export function withCallerToken(guest: Guest, token: string): Guest {
  return { ...guest, tls: withoutCertificate(guest.tls), token, agent: guest.tokenAgent }
}

const withoutCertificate = ({ cert: _cert, key: _key, ...tls }: GuestTls): GuestTls => tls

export function destinationIn({ hostname, port, basePath, tls, token, agent }: Guest, target: string): Destination {
  const headers = token === undefined ? [] : ['Authorization', `Bearer ${token}`]
  return { host: hostname, port, path: basePath + target, tls, agent, headers }
}

interface GuestTls {
  readonly ca: string
  readonly cert?: string
  readonly key?: string
  readonly servername?: string
}

export interface Guests {
  /** Returns the connection to a ClusterInstance's cluster. @throws ConnectError if its kubeconfig is missing or unusable. */
  get(instanceName: string): Promise<Guest>
  /** Closes all connections to an instance, including active ones. */
  drop(instanceName: string): void
  closeAll(): void
}

/** Returns an instance's admin kubeconfig, or undefined if it has none yet. */
export type GuestKubeconfig = (instanceName: string) => Promise<string | undefined>

export function createGuests(kubeconfigOf: GuestKubeconfig): Guests {
  const known = new Map<string, { text: string; guest: Guest }>()
  const drop = (instanceName: string): void => {
    known.get(instanceName)?.guest.agent.destroy()
    known.get(instanceName)?.guest.tokenAgent.destroy()
    known.delete(instanceName)
  }
  return {
    async get(instanceName) {
      const text = await kubeconfigOf(instanceName)
      if (text === undefined) throw unusable('kubeconfig_unavailable', "the cluster's credential is missing")
      const cached = known.get(instanceName)
      if (cached?.text === text) return cached.guest
      drop(instanceName)
      const guest = parseGuest(text)
      known.set(instanceName, { text, guest })
      return guest
    },
    drop,
    closeAll() {
      for (const name of [...known.keys()]) drop(name)
    },
  }
}

interface Kubeconfig {
  readonly 'current-context'?: string
  readonly contexts?: readonly { name: string; context: { cluster: string; user: string } }[]
  readonly clusters?: readonly { name: string; cluster: Readonly<Record<string, unknown>> }[]
  readonly users?: readonly { name: string; user: Readonly<Record<string, unknown>> }[]
}

/**
 * Parses the current context of a kubeconfig. Only inline certificates and keys are read, because the kubeconfig comes
 * from a Secret and the files that it might name do not exist here.
 */
export function parseGuest(text: string): Guest {
  const { cluster, user } = currentContext(text)
  const server = URL.parse(field(cluster, 'server') ?? '')
  const ca = base64(cluster, 'certificate-authority-data')
  if (server?.protocol !== 'https:' || ca === undefined) {
    throw unusable(
      'kubeconfig_parse',
      'the kubeconfig of the cluster lacks an https server or certificate-authority-data',
    )
  }
  const cert = base64(user, 'client-certificate-data')
  const key = base64(user, 'client-key-data')
  const servername = field(cluster, 'tls-server-name')
  const token = field(user, 'token')
  const tls: GuestTls = omitUndefined({
    ca,
    ...(cert === undefined || key === undefined ? {} : { cert, key }),
    servername,
  })
  return omitUndefined({
    hostname: unbracketed(server.hostname),
    port: server.port === '' ? 443 : Number(server.port),
    basePath: server.pathname.replace(/\/+$/, ''),
    tls,
    token,
    agent: new Agent({ ...tls, keepAlive: true, maxFreeSockets: 16 }),
    tokenAgent: new Agent({ ...withoutCertificate(tls), keepAlive: true, maxFreeSockets: 16 }),
  })
}

function currentContext(text: string): {
  cluster: Readonly<Record<string, unknown>>
  user: Readonly<Record<string, unknown>>
} {
  const config = parseYaml(text)
  const context =
    config.contexts?.find((one) => one.name === config['current-context'])?.context ?? config.contexts?.[0]?.context
  const cluster = config.clusters?.find((one) => one.name === context?.cluster)?.cluster
  const user = config.users?.find((one) => one.name === context?.user)?.user
  if (cluster === undefined || user === undefined) {
    throw unusable('kubeconfig_parse', 'the kubeconfig of the cluster has no usable context')
  }
  return { cluster, user }
}

function parseYaml(text: string): Kubeconfig {
  try {
    const parsed: unknown = parse(text)
    return typeof parsed === 'object' && parsed !== null ? parsed : {}
  } catch {
    // The YAML parser's error is dropped, because it quotes the kubeconfig, which contains a private key.
    throw unusable('kubeconfig_parse', 'the kubeconfig of the cluster is not YAML')
  }
}

function field(from: Readonly<Record<string, unknown>>, key: string): string | undefined {
  const value = from[key]
  return typeof value === 'string' && value !== '' ? value : undefined
}

function base64(from: Readonly<Record<string, unknown>>, key: string): string | undefined {
  const value = field(from, key)
  return value === undefined ? undefined : Buffer.from(value, 'base64').toString('utf8')
}

function unusable(reason: ConnectErrorReason, why: string): ConnectError {
  return new ConnectError({
    status: 503,
    message: `The leased cluster cannot be reached: ${why}.`,
    outcome: 'backend_error',
    reason,
  })
}
