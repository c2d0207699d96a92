/** Kinds of the core group other than pods, nodes and volumes. */
import { kindsOf } from '../resource.ts'
import type * as k8s from './generated/types.ts'

export type Secret = k8s.Secret
export type ConfigMap = k8s.ConfigMap
export type KubeEvent = k8s.Event
export type Namespace = k8s.Namespace
export type ResourceQuota = k8s.ResourceQuota
export type LimitRange = k8s.LimitRange
export type ServicePort = k8s.ServicePort
export type Service = k8s.Service
export type Endpoints = k8s.Endpoints
export type ServiceSpec = k8s.ServiceSpec

const core = kindsOf('')

export const SECRETS = core<Secret>('Secret', 'secrets')
export const CONFIG_MAPS = core<ConfigMap>('ConfigMap', 'configmaps')
export const EVENTS = core<KubeEvent>('Event', 'events')
export const NAMESPACES = core<Namespace>('Namespace', 'namespaces', false)
export const SERVICES = core<Service>('Service', 'services')
export const SERVICE_ACCOUNTS = core('ServiceAccount', 'serviceaccounts')
export const ENDPOINTS = core<Endpoints, 'Endpoints'>('Endpoints', 'endpoints')
export const RESOURCE_QUOTAS = core<ResourceQuota>('ResourceQuota', 'resourcequotas')
export const LIMIT_RANGES = core<LimitRange>('LimitRange', 'limitranges')
