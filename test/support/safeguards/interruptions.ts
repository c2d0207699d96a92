/** Hazards in which something happens in the middle of a drain. `placement.ts` has the volume that is bound then. */

import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import { Annotation, Label } from '../../../src/api/v1alpha1/labels.ts'
import { isCordonedByKobe } from '../../explore/clusters/course.ts'
import { CLUSTER } from '../../explore/clusters/run-scenario.ts'
import type { Cell } from './cell.ts'
import { deployment, type Expectation, type Hazard, type Workload } from './hazard.ts'

/** Its pods leave the first worker one by one, so that the drain lasts. */
const web = (more: Partial<Workload> = {}): Workload =>
  deployment('web', 3, { homes: [1, 1, 1], script: { 'ready-delay': '10s' }, ...more })

const ONE_WORKER = { chosen: 1, bystanders: 2, apps: [web()], settings: { soak: '5s' } }

/** Calls `act` once, right after the first eviction from the first worker. */
function duringDrain(cell: Cell, act: () => void): void {
  let hasActed = false
  cell.onEviction(({ spec }) => {
    if (hasActed || spec.nodeName !== 'worker-1') return
    hasActed = true
    queueMicrotask(act)
  })
  cell.onEnd(() => hasActed || cell.harm('the hazard is set up wrongly: the first worker was never drained'))
}

const annotate = (cell: Cell, node: string, annotations: object): void =>
  cell.patchNode(node, { metadata: { annotations } })

const keepsFirstWorker = (...names: RegExp[]): Expectation => ({
  ...{ ends: 'stops', spares: ['worker-1'], keeps: { web: 2 }, givesBack: true },
  names,
})

/** Another worker is not Ready for this time, which pauses the drain. No pod may then go without an eviction. */
function pauseFor(cell: Cell, seconds: number): void {
  const setReady = (isReady: boolean): void => cell.script(cell.node('worker-3'), { 'never-ready': String(!isReady) })
  cell.onEnd(() => cell.api.forced.size > 0 && cell.harm('a pod was deleted although its eviction was never tried'))
  duringDrain(cell, () => {
    setReady(false)
    cell.clock.setTimer(seconds * 1000, () => setReady(true))
  })
}

/** The worker that is not Ready for a while takes no pods, so that only the pause affects them. */
const PAUSED = {
  ...ONE_WORKER,
  prepare: (cell: Cell) => cell.taint('worker-3', { key: 'example.com/dedicated', effect: 'NoSchedule' }),
}

export const INTERRUPTIONS = {
  'a node is protected during its drain': {
    ...ONE_WORKER,
    begin: (cell) => duringDrain(cell, () => annotate(cell, 'worker-1', { [Annotation.doNotDisrupt]: 'true' })),
    expects: () => keepsFirstWorker(/do-not-disrupt/),
  },
  'a rival operation begins during the drain': {
    ...ONE_WORKER,
    begin(cell) {
      const until = formatTimestamp(cell.clock.now() + 3_600_000)
      const owner = JSON.stringify({ cluster: 'other/prod', uid: 'other', operation: 'rival', until })
      const marks = { [Annotation.rolloutOwner]: owner, [Annotation.rolloutBootId]: 'boot' }
      const idle = (): string => cell.api.all(NODES).find(({ spec }) => !spec.unschedulable).metadata.name
      duringDrain(cell, () => annotate(cell, idle(), marks))
    },
    expects: () => keepsFirstWorker(/operation rival/),
  },
  'a freeze comes during the drain': {
    ...ONE_WORKER,
    chosen: 2,
    begin(cell) {
      const { api, clock, way } = cell
      const metadata = { name: 'freeze', namespace: CLUSTER.namespace, labels: { [Label.trigger]: 'freeze' } }
      let inProgress: Set<string> | undefined
      duringDrain(cell, () => {
        api.create(CONFIG_MAPS, { metadata, data: { clusterName: CLUSTER.name } })
        // Kobe may have decided on a cordon just before the freeze.
        clock.setTimer(2_000, () => {
          inProgress = new Set(api.all(NODES).flatMap((node) => (isCordonedByKobe(node) ? node.metadata.name : [])))
        })
        clock.setTimer(90_000, () => {
          inProgress = undefined
          api.delete(CONFIG_MAPS, metadata)
        })
      })
      cell.onDown((name) => {
        const mayGo = inProgress === undefined || (inProgress.has(name) && !way.isAllOrNothing)
        if (way.isOperator && !mayGo) cell.harm(`${name} went down during a freeze`)
      })
    },
    expects: () => ({ ends: 'succeeds', keeps: { web: 2 } }),
  },
  'a drain becomes blocked while others could go': {
    chosen: 2,
    bystanders: 1,
    apps: [web(), deployment('api', 2, { homes: [1, 3] }), deployment('other', 1, { homes: [2] })],
    settings: { soak: '5s' },
    begin(cell) {
      const sicken = (pod: unknown): void => cell.script(pod, { 'crash-after': '1s', 'never-ready': 'true' })
      let hasBegun = false
      // The other replica fails when the first worker is cordoned, which is after every check of its turn.
      cell.api.listeners.push(({ object }) => {
        if (hasBegun || object.kind !== 'Node' || object.metadata.name !== 'worker-1' || !isCordonedByKobe(object))
          return
        hasBegun = true
        queueMicrotask(() => sicken(cell.pods('api').find(({ spec }) => spec.nodeName === 'worker-3')))
      })
      let isOtherDrained = cell.way.isAllOrNothing === true
      cell.onEviction(({ spec }) => {
        isOtherDrained ||= spec.nodeName === 'worker-2'
      })
      cell.onEnd(() => isOtherDrained || cell.harm('worker-2 was left undone, although nothing blocks it'))
    },
    // An upgrade also takes the node of the failing replica, which repairs it.
    expects: () => ({ ends: 'either', keeps: { web: 2, api: 1 }, names: [/default\/api/] }),
  },
  'a pause ends during the drain': {
    ...PAUSED,
    settings: { soak: '5s', drainTimeout: '60s' },
    begin: (cell) => pauseFor(cell, 40),
    expects: () => ({ ends: 'succeeds', keeps: { web: 2 } }),
  },
  'a pause outlasts a forced drain': {
    ...PAUSED,
    settings: { soak: '5s', drainTimeout: '60s', onTimeout: 'Force' },
    begin: (cell) => pauseFor(cell, 80),
    expects: ({ isOperator }) => ({ ends: isOperator ? 'succeeds' : 'either', keeps: { web: 2 }, names: [/worker-3/] }),
  },
} as const satisfies Readonly<Record<string, Hazard>>
