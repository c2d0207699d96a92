/** Kinds of the core group other than pods, nodes and volumes. Here and next to this file, kinds list only the fields that Kobe uses. */
import { type KubeObject, kindsOf } from '../resource.ts'

export interface Secret extends KubeObject {
  type?: string
  immutable?: boolean
  /** Values in base64. */
  data?: Record<string, string>
  /** Write only: values as plain text. */
  stringData?: Record<string, string>
}

export interface ConfigMap extends KubeObject {
  immutable?: boolean
  data?: Record<string, string>
  /** Values in base64. */
  binaryData?: Record<string, string>
}

interface InvolvedObject {
  apiVersion?: string
  kind?: string
  namespace?: string
  name?: string
  uid?: string
  resourceVersion?: string
  fieldPath?: string
}

/** `v1` Event. */
export interface KubeEvent extends KubeObject {
  involvedObject: InvolvedObject
  related?: InvolvedObject
  reason?: string
  message?: string
  type?: string
  action?: string
  count?: number
  firstTimestamp?: string | null
  lastTimestamp?: string | null
  eventTime?: string | null
  series?: { count: number; lastObservedTime: string }
  source?: { component?: string; host?: string }
  reportingComponent?: string
  reportingInstance?: string
}

export interface Namespace extends KubeObject {
  spec?: { finalizers?: string[] }
  status?: { phase?: string; conditions?: { status: string; message?: string }[] }
}

export interface ServicePort {
  readonly name?: string
  readonly port: number
  readonly targetPort?: number | string
  readonly protocol?: string
  readonly nodePort?: number
  readonly appProtocol?: string
}

export interface Service extends KubeObject {
  spec?: {
    readonly type?: string
    readonly clusterIP?: string
    readonly selector?: Readonly<Record<string, string>>
    readonly ports?: readonly ServicePort[]
    readonly publishNotReadyAddresses?: boolean
    readonly loadBalancerClass?: string
  }
  status?: {
    readonly loadBalancer?: { readonly ingress?: readonly { readonly ip?: string; readonly hostname?: string }[] }
  }
}

export interface Endpoints extends KubeObject {
  subsets?: { addresses?: unknown[]; notReadyAddresses?: unknown[]; ports?: unknown[] }[] | null
}

const core = kindsOf('')

export const SECRETS = core<Secret>('Secret', 'secrets')
export const CONFIG_MAPS = core<ConfigMap>('ConfigMap', 'configmaps')
export const EVENTS = core<KubeEvent>('Event', 'events')
export const NAMESPACES = core<Namespace>('Namespace', 'namespaces', false)
export const SERVICES = core<Service>('Service', 'services')
export const SERVICE_ACCOUNTS = core('ServiceAccount', 'serviceaccounts')
export const ENDPOINTS = core<Endpoints>('Endpoints', 'endpoints')
