/** Defines the input from which a vkobe member's objects are rendered, and helpers that read it. */
import { VKOBE_DEFAULTS, type VkobeSettings } from '../../../api/v1alpha1/backend-vkobe.ts'
import type { Backend, Resources } from '../../../api/v1alpha1/cluster-pool.ts'
import { sha256Hex } from '../../../base/sha256.ts'
import { usesClaim } from '../../parts/render/claim.ts'
import { FINGERPRINT_NAME, type PodInput } from '../../parts/render/manifest.ts'

interface Listener {
  readonly addresses: readonly string[]
  readonly port: number
}

/** The inputs that come from the host cluster or the operator's configuration rather than from the pool's spec. */
export interface HostFacts {
  readonly guestNamespace: string
  /** The syncer's image, from `KOBE_SYNC_IMAGE`. */
  readonly syncImage: string
  /** The CPU architecture of the syncer's image, from `KOBE_SYNC_ARCH`. */
  readonly syncArch?: string | undefined
  /** The endpoints of the host's Service `default/kubernetes`. `hostApiService` is that Service's own cluster IP and port. */
  readonly hostApi: Listener
  readonly hostApiService?: Listener
  readonly hasCilium?: boolean
  readonly isOpenShift?: boolean
  /** The guest's Service range, which must cover the host's. */
  readonly serviceCidr: string
  /** The cluster IP of the member's API Service. `dnsIp` is that of its DNS Service. */
  readonly apiIp: string
  readonly dnsIp: string
  /** The URLs of the KobeStore, a shared etcd. The list is empty if the member does not use one. */
  readonly storeEndpoints: readonly string[]
  readonly storeTlsSecret?: string | undefined
  /**
   * The Service ranges that an embedded control plane publishes. They are absent when rendering for the spec hash, and
   * if neither the pool nor the host gives them.
   */
  readonly serviceCidrs?: readonly string[] | undefined
  /** The default of the setting `guests.hostsImage`. It is absent when rendering for the spec hash. */
  readonly hostsImage?: string | undefined
  /**
   * The namespaces in which the pods of the member's bootstraps and of Velero run. They are absent only when rendering
   * for the spec hash.
   */
  readonly helperNamespaces?: readonly string[]
}

export interface VkobeInput extends PodInput, HostFacts {
  readonly backend: Backend
  readonly resources?: Resources | undefined
  readonly leased?: boolean
}

/**
 * The host facts that are used when rendering for the spec hash, so that a change on the host never replaces a pool's
 * members. A new syncer image does replace them, but it enters the spec hash separately.
 */
export const PLACEHOLDER_FACTS: HostFacts = {
  guestNamespace: FINGERPRINT_NAME,
  syncImage: FINGERPRINT_NAME,
  hostApi: { addresses: ['192.0.2.1'], port: 443 },
  serviceCidr: '192.0.2.0/24',
  apiIp: '192.0.2.2',
  dnsIp: '192.0.2.3',
  storeEndpoints: [],
}

/**
 * The fixed ports in the member's pod, apart from `METRICS_API_PORT`. Of these, only the DNS port is meant to be
 * reached from outside the pod.
 */
export const PORTS = { dns: 53, etcd: 2379, etcdPeer: 2380, webhook: 9443, kubelet: 10_250 } as const

/** The loopback port on which the syncer serves the metrics API in pools with `metricsApi`. */
export const METRICS_API_PORT = 9444

export const settingsOf = ({ backend }: Pick<VkobeInput, 'backend'>): VkobeSettings => ({
  ...VKOBE_DEFAULTS,
  ...backend.vkobe,
})

export const usesStore = ({ backend }: Pick<VkobeInput, 'backend'>): boolean =>
  backend.vkobe?.dataStoreRef !== undefined

export const isEmbedded = ({ backend }: Pick<VkobeInput, 'backend'>): boolean =>
  backend.vkobe?.controlPlane === 'embedded'

export const isEphemeral = (input: Pick<VkobeInput, 'backend' | 'cluster'>): boolean =>
  !usesStore(input) && !usesClaim(input)

/**
 * Returns the name of the host namespace for the guest's pods. The admission policy in deploy/rbac/vkobe.yaml relies on
 * the prefix `vkobe-`. The hash of the UID keeps a name from being used twice.
 */
export const guestNamespaceOf = ({ name, uid }: { name: string; uid: string }): string =>
  `vkobe-${name.replaceAll('.', '-')}-${sha256Hex(uid).slice(0, 8)}`

/** Returns the member's key prefix in a KobeStore. The UID separates members with the same name whose operators share a store. */
export const storePrefixOf = ({ name, uid }: Pick<VkobeInput, 'name' | 'uid'>): string => `/kobe/${name}/${uid}/`
