/** Builds the connection of a program that runs in a pod, from the pod's mounted service account. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Clock } from '../clock.ts'
import { type Connection, KubeconfigError } from './connection.ts'
import { readToken, rotating } from './rotating-files.ts'

export const SERVICE_ACCOUNT_DIR = '/var/run/secrets/kubernetes.io/serviceaccount'

/** The usual address of the API server inside a cluster. */
export const IN_CLUSTER_SERVER = 'https://kubernetes.default.svc'

/**
 * Returns the API server's URL for a pod. Like client-go, it prefers the IP address in the pod's environment, because
 * the cluster's DNS may be down or may run on the node that is being drained.
 */
export function inClusterServer(env: Readonly<Record<string, string | undefined>>): string {
  const host = env['KUBERNETES_SERVICE_HOST']
  if (!host) return IN_CLUSTER_SERVER
  return `https://${host.includes(':') ? `[${host}]` : host}:${env['KUBERNETES_SERVICE_PORT'] || 443}`
}

interface InClusterOptions {
  /** The API server's URL. The default is `https://kubernetes.default.svc`. */
  readonly server?: string
  /** The folder with the files `token`, `ca.crt` and `namespace`. The default is the folder that the kubelet mounts. */
  readonly serviceAccountDir?: string
}

function read(dir: string, file: string): string {
  try {
    return readFileSync(join(dir, file), 'utf8')
  } catch (cause) {
    throw new KubeconfigError(
      `cannot read ${join(dir, file)}: not in a pod, or the pod mounts no service account; give a kubeconfig instead`,
      { cause },
    )
  }
}

/**
 * Returns a connection that authenticates as the pod's service account.
 * @throws KubeconfigError if the service account's `ca.crt` or `namespace` file cannot be read.
 */
export function inClusterConnection(clock: Clock, options: InClusterOptions = {}): Connection {
  const dir = options.serviceAccountDir ?? SERVICE_ACCOUNT_DIR
  const ca = read(dir, 'ca.crt')
  const namespace = read(dir, 'namespace').trim()
  const token = rotating(() => readToken(join(dir, 'token')), clock)
  return {
    server: options.server ?? IN_CLUSTER_SERVER,
    namespace,
    trust: { ca },
    credentials: async () => ({ headers: { authorization: `Bearer ${await token.get()}` } }),
    rejected: token.expire,
  }
}
