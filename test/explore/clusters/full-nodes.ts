/** The parts of a cluster whose nodes are full, so that a pod can move only to a node that an autoscaler adds. */

import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { PERSISTENT_VOLUMES, VOLUME_CLAIMS } from '../../../src/api/builtin/storage.ts'
import type { Clock } from '../../../src/kube/clock.ts'
import { newRecord } from '../../../src/providers/simulated/machine-life.ts'
import { dataOf, recordsOf } from '../../../src/providers/simulated/machine-map.ts'
import { Autoscaler, type AutoscalerOptions } from '../../support/fakes/autoscaler.ts'
import type { FakeApiServer, Stored } from './api-server.ts'
import type { App, Ingredient } from './scenario.ts'

const ZONE = 'topology.kubernetes.io/zone'
const MACHINES = { name: 'machines', namespace: 'kobe-system' }

export const requesting = (cpu: string) => ({
  containers: [{ name: 'main', image: 'app', resources: { requests: { cpu } } }],
})

export const onePerNode = (app: string) => ({
  affinity: {
    podAntiAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: [
        { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: { app } } },
      ],
    },
  },
})

export const spreadByZone = (app: string) => ({
  topologySpreadConstraints: [
    { maxSkew: 1, topologyKey: ZONE, whenUnsatisfiable: 'DoNotSchedule', labelSelector: { matchLabels: { app } } },
  ],
})

export const ZONAL_VOLUME = { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'zonal' } }] }

/** Binds the claim of `ZONAL_VOLUME` to a disk that any node of the zone can attach. */
export function bindZonalVolume(api: FakeApiServer, zone: string): void {
  const claimRef = { namespace: 'default', name: 'zonal' }
  const nodeSelectorTerms = [{ matchExpressions: [{ key: ZONE, operator: 'In', values: [zone] }] }]
  api.create(PERSISTENT_VOLUMES, {
    metadata: { name: 'zonal' },
    spec: { csi: { driver: 'disks.example.com' }, claimRef, nodeAffinity: { required: { nodeSelectorTerms } } },
    status: { phase: 'Bound' },
  })
  api.create(VOLUME_CLAIMS, { metadata: claimRef, spec: { volumeName: 'zonal' } })
}

const sized = (name: string, kind: App['kind'], replicas: number, pod: object): App => ({
  ...{ name, kind, replicas, pod },
  script: { 'ready-delay': '8s' },
})

/** It fills five workers of 4 CPUs. A larger cluster has some room left, but not always where a pod needs it. */
export const FULL_NODES: Ingredient = {
  name: 'full',
  autoscales: true,
  apps: [
    sized('full-large', 'Deployment', 5, requesting('2800m')),
    sized('full-apart', 'StatefulSet', 3, { ...requesting('500m'), ...onePerNode('full-apart') }),
    sized('full-spread', 'Deployment', 3, { ...requesting('300m'), ...spreadByZone('full-spread') }),
    sized('full-disk', 'StatefulSet', 1, { ...requesting('200m'), ...ZONAL_VOLUME }),
  ],
}

export const isAutoscaled = (node: string): boolean => node.startsWith('auto-')

const autoscalers = new WeakMap<FakeApiServer, Set<string>>()

/** Returns true if the autoscaler, and not Kobe, has ended the node's machine. */
export const isEndedByAutoscaler = (api: FakeApiServer, node: string): boolean =>
  autoscalers.get(api)?.has(node) === true

/** Starts an autoscaler whose nodes are machines of the simulated cloud, with the settings and the version that the operation wants. */
export function startCloudAutoscaler(
  world: { api: FakeApiServer; clock: Clock },
  wanted: { readonly image: string; readonly kubernetesVersion?: string },
  options: Partial<AutoscalerOptions> = {},
): Autoscaler {
  const { api, clock } = world
  const machines = () => recordsOf(api.get(CONFIG_MAPS, MACHINES))
  const store = (name: string, record: Stored): void => {
    api.patch(CONFIG_MAPS, MACHINES, { data: dataOf(new Map([[name, record]])) })
  }
  const ended = new Set<string>()
  autoscalers.set(api, ended)
  return new Autoscaler(world, {
    pools: [{}],
    manages: isAutoscaled,
    launch({ name, zone = 'a' }) {
      const { image, ...version } = wanted
      const settings = { ...machines().values().next().value?.settings, image }
      store(name, newRecord({ name, type: 'worker', group: 'workers', settings, zone, ...version }, clock.now()))
    },
    remove(name) {
      ended.add(name)
      store(name, { ...machines().get(name), state: 'Terminating', since: clock.now() })
    },
    ...options,
  })
}
