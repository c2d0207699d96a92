/** Inputs of the syncer's planners. */
import type { Pod, PodSpec } from '../../../src/api/builtin/pod.ts'
import type { KubeObject } from '../../../src/api/resource.ts'
import { type HostPodInput, hostPod } from '../../../src/core/sync/host-pod.ts'
import { type HostPlace, hostMetadata } from '../../../src/core/sync/names.ts'
import type { Plan, Surroundings } from '../../../src/core/sync/plan.ts'
import type { Referred } from '../../../src/core/sync/plan-pod.ts'
import { meta } from './workloads.ts'

export const PLACE: HostPlace = {
  namespace: 'guests',
  owner: { apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: 'uid-owner', controller: true },
}

export const SETTINGS: Surroundings['settings'] = {
  apiIp: '10.96.0.7',
  dnsIp: '10.96.0.8',
  syncerHost: 'localhost',
  ports: { health: 9090, kubelet: 10250, webhook: 9443, dns: 53 },
  policy: {},
}

export const NO_REFERENCES: Referred = {
  configMaps: new Map(),
  secrets: new Map(),
  claims: new Map(),
  services: [],
  namespaces: () => [],
}

export const guestPod = (spec: Partial<PodSpec> = {}, metadata: Partial<Pod['metadata']> = {}): Pod => ({
  metadata: meta('web', metadata),
  spec: { containers: [{ name: 'main', image: 'app:1' }], ...spec },
  status: { phase: 'Pending' },
})

export const translate = (guest: Pod, input: Partial<HostPodInput> = {}) =>
  hostPod({ ...NO_REFERENCES, guest, place: PLACE, settings: SETTINGS, ...input })

/** The metadata of a stored twin. */
export const twinMeta = (guest: KubeObject, more: Partial<KubeObject['metadata']> = {}): KubeObject['metadata'] => ({
  ...hostMetadata(guest, PLACE),
  uid: 'uid-twin',
  resourceVersion: '1',
  ...more,
})

/** One line for each action, such as `Delete host Pod 30`. */
export const actionLines = ({ actions }: Plan): string[] =>
  actions.map((action) => {
    if (!('side' in action)) return action.kind
    const detail =
      'gracePeriodSeconds' in action ? action.gracePeriodSeconds : 'subresource' in action && action.subresource
    return [action.kind, action.side, action.type.kind, ...(detail === false ? [] : [detail])].join(' ')
  })
