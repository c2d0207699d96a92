import { type KubeObject, kindsOf } from '../resource.ts'

export interface Endpoint {
  readonly addresses: readonly string[]
  readonly conditions: { readonly ready: boolean; readonly serving: boolean; readonly terminating: boolean }
  readonly nodeName?: string
  readonly hostname?: string
  readonly targetRef: { readonly kind: 'Pod'; readonly namespace: string; readonly name: string; readonly uid: string }
}

export interface EndpointPort {
  readonly name: string
  readonly port: number
  readonly protocol: string
  readonly appProtocol?: string
}

export interface EndpointSlice extends KubeObject {
  addressType: string
  endpoints: readonly Endpoint[]
  ports: readonly EndpointPort[]
}

export const ENDPOINT_SLICES = kindsOf('discovery.k8s.io')<EndpointSlice>('EndpointSlice', 'endpointslices')
export const NETWORK_POLICIES = kindsOf('networking.k8s.io')('NetworkPolicy', 'networkpolicies')
