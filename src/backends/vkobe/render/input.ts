/** What a vkobe member is rendered from. */
import { VKOBE_DEFAULTS, type VkobeSettings } from '../../../api/v1alpha1/backend-vkobe.ts'
import type { Backend, Resources } from '../../../api/v1alpha1/cluster-pool.ts'
import { sha256Hex } from '../../../base/sha256.ts'
import { usesClaim } from '../../parts/render/claim.ts'
import { FINGERPRINT_NAME, type PodInput } from '../../parts/render/manifest.ts'

interface Listener {
  readonly addresses: readonly string[]
  readonly port: number
}

/** What is known only on the host, or only to one operator. */
export interface HostFacts {
  readonly guestNamespace: string
  /** `KOBE_SYNC_IMAGE`. */
  readonly syncImage: string
  /** `KOBE_SYNC_ARCH`. */
  readonly syncArch?: string | undefined
  /** The endpoints of the host's Service `default/kubernetes`, and its own address. */
  readonly hostApi: Listener
  readonly hostApiService?: Listener
  readonly hasCilium?: boolean
  readonly isOpenShift?: boolean
  /** Holds the host's Service range. */
  readonly serviceCidr: string
  /** The cluster IPs of the member's Services. */
  readonly apiIp: string
  readonly dnsIp: string
  /** The URLs of the KobeStore; empty if the member has its own etcd. */
  readonly storeEndpoints: readonly string[]
  readonly storeTlsSecret?: string | undefined
  /** What an embedded control plane publishes as its Service ranges. Absent in a fingerprint, and if the host does not tell. */
  readonly serviceCidrs?: readonly string[] | undefined
  /** The default of `guests.hostsImage`. Absent in a fingerprint. */
  readonly hostsImage?: string | undefined
  /** Where the pods of its bootstraps and of Velero run. Absent only in a fingerprint. */
  readonly helperNamespaces?: readonly string[]
}

export interface VkobeInput extends PodInput, HostFacts {
  readonly backend: Backend
  readonly resources?: Resources | undefined
  readonly leased?: boolean
}

/** None of these may roll a pool. The syncer's image does, but as a source of the spec hash by itself. */
export const PLACEHOLDER_FACTS: HostFacts = {
  guestNamespace: FINGERPRINT_NAME,
  syncImage: FINGERPRINT_NAME,
  hostApi: { addresses: ['192.0.2.1'], port: 443 },
  serviceCidr: '192.0.2.0/24',
  apiIp: '192.0.2.2',
  dnsIp: '192.0.2.3',
  storeEndpoints: [],
}

/** Ports in the member's pod besides `proxyPort` and `metricsPort`. Only DNS listens on more than loopback. */
export const PORTS = { dns: 53, etcd: 2379, etcdPeer: 2380, webhook: 9443, kubelet: 10_250 } as const

/** On loopback, in pools with `metricsApi`. */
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

/** The admission policy of deploy/rbac/vkobe.yaml knows the prefix. The UID keeps a name from being used twice. */
export const guestNamespaceOf = ({ name, uid }: { name: string; uid: string }): string =>
  `vkobe-${name.replaceAll('.', '-')}-${sha256Hex(uid).slice(0, 8)}`

/** The UID keeps apart members of the same name whose operators share a store. */
export const storePrefixOf = ({ name, uid }: Pick<VkobeInput, 'name' | 'uid'>): string => `/kobe/${name}/${uid}/`
