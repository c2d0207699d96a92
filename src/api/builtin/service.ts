/** Services and EndpointSlices as anybody may write them, with the fields that the syncer of vkobe reads. */
import { type KubeObject, kindsOf, type ResourceType } from '../resource.ts'
import { SERVICES as BASIC_SERVICES, type Service as BasicService } from './core.ts'
import { ENDPOINT_SLICES } from './networking.ts'

export type ServiceSpec = NonNullable<BasicService['spec']> & {
  readonly clusterIPs?: readonly string[]
  readonly externalName?: string
  readonly externalIPs?: readonly string[]
  readonly loadBalancerIP?: string
  readonly loadBalancerSourceRanges?: readonly string[]
  readonly allocateLoadBalancerNodePorts?: boolean
  readonly externalTrafficPolicy?: string
  readonly internalTrafficPolicy?: string
  readonly trafficDistribution?: string
  readonly sessionAffinity?: string
  readonly sessionAffinityConfig?: object
}

export interface Service extends BasicService {
  spec?: ServiceSpec
}

export interface SliceEndpoint {
  readonly addresses: readonly string[]
  /** An absent `ready` means true. */
  readonly conditions?: { readonly ready?: boolean; readonly serving?: boolean; readonly terminating?: boolean }
  readonly hostname?: string
}

export interface ServiceSlice extends KubeObject {
  addressType: string
  endpoints?: readonly SliceEndpoint[] | null
  ports?: readonly { readonly name?: string; readonly port?: number; readonly protocol?: string }[] | null
}

export interface WebhookConfiguration extends KubeObject {
  webhooks?: readonly object[]
}

export const SERVICE_NAME_LABEL = 'kubernetes.io/service-name'

export const serviceNameOf = ({ metadata }: ServiceSlice): string => metadata.labels?.[SERVICE_NAME_LABEL] ?? ''

export const SERVICES: ResourceType<Service> = BASIC_SERVICES
export const SERVICE_SLICES: ResourceType<ServiceSlice> = ENDPOINT_SLICES
export const MUTATING_WEBHOOKS = kindsOf('admissionregistration.k8s.io')<WebhookConfiguration>(
  'MutatingWebhookConfiguration',
  'mutatingwebhookconfigurations',
  false,
)
