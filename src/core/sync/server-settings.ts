/** Defines the JSON file that configures `kobe sync --control-plane`, which runs the embedded control plane in a vkobe member's pod. */

export interface ServerSettings {
  /** The address on which the API server listens. */
  readonly host: string
  readonly port: number
  /** The Kubernetes version that `/version` reports. */
  readonly version: string
  /** The SQLite file. `durable` makes every write survive a power cut. */
  readonly store: { readonly path: string; readonly limitBytes: number; readonly durable: boolean }
  /** The host's Service CIDRs, if they are known. The guest only publishes them, because the host allocates the cluster IPs. */
  readonly serviceCidrs?: readonly string[] | undefined
  /** The folder that holds `SERVER_FILES`. */
  readonly pkiDir: string
}

/** The certificate and key files in the member's Secret. A member with the upstream control plane uses the same files. */
export const SERVER_FILES = [
  'server-ca.crt',
  'server-ca.key',
  'apiserver.crt',
  'apiserver.key',
  'kubelet-client.crt',
  'kubelet-client.key',
  'front-proxy-ca.crt',
  'front-proxy-client.crt',
  'front-proxy-client.key',
  'sa.key',
] as const

export const FRONT_PROXY_USER = 'front-proxy-client'

/** The Service at which the guest's API server finds the syncer's metrics API. The syncer's certificate must carry its name. */
export const METRICS_SERVICE = { namespace: 'kube-system', name: 'kobe-metrics' } as const
