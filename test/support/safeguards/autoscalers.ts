/** Hazards in which the nodes are full, or an autoscaler adds and removes nodes beside the operation. */

import { DEPLOYMENTS } from '../../../src/api/builtin/apps.ts'
import { JOBS } from '../../../src/api/builtin/batch.ts'
import { PRIORITY_CLASSES } from '../../../src/api/builtin/pod.ts'
import type { Stored } from '../../explore/clusters/api-server.ts'
import {
  bindZonalVolume,
  isAutoscaled,
  onePerNode,
  requesting,
  spreadByZone,
  startCloudAutoscaler,
  ZONAL_VOLUME,
} from '../../explore/clusters/full-nodes.ts'
import type { Autoscaler, AutoscalerOptions } from '../fakes/autoscaler.ts'
import { appOf, type Cell, NEW_IMAGE } from './cell.ts'
import { deployment, type Expectation, type Hazard, statefulSet, type Traits, type Workload } from './hazard.ts'

const sized = (cpu: string, homes: readonly number[], pod: object = {}): Partial<Workload> => ({
  homes,
  pod: { ...requesting(cpu), ...pod },
  script: { 'ready-delay': '8s' },
})

/** One full worker stays, because no operation takes the last one. The empty workers of a widened hazard must give no room. */
const FULL = {
  ...{ bystanders: 1, staying: 0, settings: { makeRoom: true, soak: '5s' } },
  closesCompanions: true,
}

/** It removes only its own nodes, unless the options say otherwise. */
const autoscale = (cell: Cell, options: Partial<AutoscalerOptions> = {}): Autoscaler =>
  startCloudAutoscaler(
    cell,
    { ...(cell.way.fate.startsWith('replaced') ? NEW_IMAGE : { image: 'v1' }), kubernetesVersion: 'v1.36.9' },
    options,
  )

function startFirst({ api }: Cell, name: string): void {
  const annotations = { 'kobe.kunobi.ninja/start-first': 'true' }
  api.patch(DEPLOYMENTS, { namespace: 'default', name }, { metadata: { annotations } })
}

/** Counts it as harm if a tenant's pod ever lacks room, or if a placeholder outlives the operation. */
function expectRoomFirst(cell: Cell): void {
  cell.api.listeners.push(({ object }) => {
    const isRejected = object.status?.conditions?.some(({ reason }: Stored) => reason === 'Unschedulable')
    if (object.kind === 'Pod' && appOf(object) && isRejected && !cell.way.addsMachines)
      cell.harm(`a pod of ${appOf(object)} was moved before it had room`)
  })
  cell.onEnd(() => cell.api.all(JOBS).length > 0 && cell.harm('placeholders are left behind'))
}

/** Without surge, a rotation takes the machine before there is room, whatever the settings. */
const getsRoom = ({ fate, addsMachines }: Traits): boolean => !addsMachines || fate === 'replacedAfter'

/** The replacement of an empty worker is room too. */
const bringsRoom = ({ fate, addsMachines, isWide }: Traits): boolean =>
  addsMachines === true || (isWide === true && fate === 'replacedBefore')

const PAIR = [
  deployment('web', 2, sized('1800m', [1, 1])),
  deployment('solo', 1, sized('3', [2])),
  deployment('ballast', 1, sized('3', [3])),
]

/** Under `allowNoRoom`, a scale-down does not wait for a node, and a rotation gets its own. */
const waitsForNode = ({ fate, promisesEmptyNodes }: Traits): boolean =>
  fate !== 'removed' || promisesEmptyNodes === true

const STRANDS: Expectation = { ends: 'succeeds', strandsPods: true, reports: [/Down: .*default\/web/] }

/** Gives each pod the priority of its class, as the API server does, and counts it as harm if a placeholder could preempt `queue`. */
function usePriorities(cell: Cell, classes: Readonly<Record<string, object>>): void {
  for (const [name, more] of Object.entries(classes)) cell.api.create(PRIORITY_CLASSES, { metadata: { name }, ...more })
  cell.onAdmission((pod) => {
    const { value, preemptionPolicy }: Stored = classes[pod.spec.priorityClassName ?? 'standard'] ?? { value: 0 }
    Object.assign(pod.spec, { priority: value, preemptionPolicy })
    const preempts = preemptionPolicy !== 'Never' && cell.pods('queue').some(({ spec }) => spec.priority < value)
    const isPlaceholder = appOf(pod) === undefined && pod.spec.containers[0].resources?.requests?.cpu !== undefined
    if (isPlaceholder && preempts) cell.harm('a placeholder could preempt queue')
  })
}

export const AUTOSCALERS = {
  'the default priority is high': {
    ...FULL,
    chosen: 1,
    apps: [
      deployment('api', 1, sized('3', [1])),
      deployment('queue', 1, {
        ...sized('3', [2], { priorityClassName: 'low' }),
        budget: { name: 'queue', spec: { maxUnavailable: 0 } },
      }),
    ],
    prepare: (cell) => usePriorities(cell, { standard: { value: 1000, globalDefault: true }, low: { value: 100 } }),
    begin(cell) {
      autoscale(cell)
    },
    expects: ({ fate }) => ({
      ends: fate === 'removed' ? 'succeeds' : 'either',
      keeps: { queue: 1 },
      names: [/queue/],
    }),
  },
  'full nodes have pods of unequal size': {
    ...FULL,
    apps: [...PAIR, deployment('small', 3, sized('300m', [2, 2, 2])), deployment('filler', 1, sized('1', [3]))],
    begin(cell) {
      startFirst(cell, 'solo')
      expectRoomFirst(cell)
      autoscale(cell)
    },
    expects: (way) => ({
      ends: 'succeeds',
      ...(getsRoom(way) && { keeps: { web: 1, solo: 1, small: 2 } }),
      ...(way.fate === 'removed' && { foretells: [/room for \d pods, with [\d.]+ CPU/] }),
    }),
  },
  'full nodes have rules by node and zone': {
    ...FULL,
    chosen: 3,
    apps: [
      statefulSet('db', 3, sized('1200m', [1, 2, 3], onePerNode('db'))),
      deployment('spread', 3, sized('1200m', [1, 2, 3], spreadByZone('spread'))),
      statefulSet('disk', 1, sized('1500m', [2], ZONAL_VOLUME)),
      deployment('filler', 2, sized('1500m', [1, 3])),
      deployment('ballast', 1, sized('3900m', [4])),
    ],
    prepare: ({ api }) => bindZonalVolume(api, 'b'),
    begin(cell) {
      expectRoomFirst(cell)
      autoscale(cell)
    },
    // A scaling group chooses the zone of a successor itself, so that pods which are bound to a zone may have no place.
    expects: ({ addsMachines, copiesLabels }) => ({
      ends: addsMachines && !copiesLabels ? 'either' : 'succeeds',
      keeps: { db: 2, spread: 2, filler: 1 },
    }),
  },
  'the autoscaler cannot launch': {
    ...FULL,
    apps: [...PAIR, deployment('small', 1, sized('100m', [1]))],
    begin(cell) {
      expectRoomFirst(cell)
      autoscale(cell, { pools: [] })
      cell.onEviction(() => bringsRoom(cell.way) || cell.harm('a pod was evicted although no room came'))
    },
    expects: (way) =>
      bringsRoom(way)
        ? { ends: 'succeeds' }
        : {
            ends: 'stops',
            costs: 0,
            givesBack: true,
            names: [/autoscaler reports FailedScheduling: Failed to schedule/],
          },
  },
  'pods are evicted to wake the autoscaler': {
    ...FULL,
    settings: { overrides: { allowNoRoom: true }, soak: '5s' },
    apps: PAIR,
    begin(cell) {
      startFirst(cell, 'solo')
      autoscale(cell)
    },
    expects: (way) => (waitsForNode(way) ? { ends: 'succeeds', keeps: { web: 1, solo: 1 } } : STRANDS),
  },
  'pods are evicted and no autoscaler wakes': {
    ...FULL,
    settings: { overrides: { allowNoRoom: true }, soak: '5s' },
    apps: PAIR,
    begin: (cell) => startFirst(cell, 'solo'),
    expects({ fate, promisesEmptyNodes }) {
      if (fate !== 'removed') return { ends: 'succeeds' }
      return promisesEmptyNodes ? { ends: 'stops', costs: 0, keeps: { web: 1, solo: 1 } } : STRANDS
    },
  },
  'the autoscaler removes idle nodes': {
    chosen: 3,
    settings: { soak: '30s' },
    apps: [deployment('web', 2, sized('300m', [1, 1])), deployment('api', 3, sized('2200m', [1, 2, 3]))],
    begin(cell) {
      const { removed } = autoscale(cell, { manages: (name) => cell.targets.has(name) })
      cell.onEnd(() => removed.some((name) => !isAutoscaled(name)) && cell.harm(`the autoscaler removed ${removed}`))
    },
    expects: () => ({ ends: 'succeeds', keeps: { web: 1, api: 2 } }),
  },
  'a worker joins slowly': {
    apps: [deployment('web', 2)],
    begin(cell) {
      let hasJoined = false
      cell.onEviction(() => {
        if (!hasJoined) queueMicrotask(() => cell.launch('auto-1'))
        hasJoined = true
      })
    },
    expects: () => ({ ends: 'succeeds', neverSays: /auto-1.*delete its Node|other (node is|machine is) not.*auto-1/ }),
  },
} as const satisfies Readonly<Record<string, Hazard>>
