import { kindsOf } from '../resource.ts'
import type * as k8s from './generated/types.ts'

export type Endpoint = k8s.Endpoint
export type EndpointPort = k8s.EndpointPort
export type EndpointSlice = k8s.EndpointSlice
export type Ingress = k8s.Ingress
export type NetworkPolicy = k8s.NetworkPolicy

export const ENDPOINT_SLICES = kindsOf('discovery.k8s.io')<EndpointSlice, 'EndpointSlice'>(
  'EndpointSlice',
  'endpointslices',
)
export const INGRESSES = kindsOf('networking.k8s.io')<Ingress>('Ingress', 'ingresses')
export const INGRESS_CLASSES = kindsOf('networking.k8s.io')('IngressClass', 'ingressclasses', false)
export const NETWORK_POLICIES = kindsOf('networking.k8s.io')<NetworkPolicy>('NetworkPolicy', 'networkpolicies')
export const CILIUM_POLICIES = kindsOf('cilium.io', 'v2')('CiliumNetworkPolicy', 'ciliumnetworkpolicies')
export const SERVICE_CIDRS = kindsOf('networking.k8s.io')<k8s.ServiceCIDR>('ServiceCIDR', 'servicecidrs', false)

export const SERVICE_NAME_LABEL = 'kubernetes.io/service-name'

export const serviceNameOf = ({ metadata }: EndpointSlice): string => metadata.labels?.[SERVICE_NAME_LABEL] ?? ''
