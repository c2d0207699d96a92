/** Hazards in which the nodes are sound, but a careless eviction would take a workload down. */

import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { formatTimestamp } from '../../../src/api/timestamp.ts'
import type { Stored } from '../../explore/clusters/api-server.ts'
import { requesting } from '../../explore/clusters/full-nodes.ts'
import { scripted } from '../../explore/clusters/tenants.ts'
import { appOf, type Cell } from './cell.ts'
import { COST_OF_BAD_CHANGE, deployment, type Expectation, type Hazard, statefulSet, type Traits } from './hazard.ts'

const SLOW = { script: { 'ready-delay': '15s' } }
const TOGETHER = { ...SLOW, homes: [1, 1] }

const succeedsWith = (keeps: Readonly<Record<string, number>>) => (): Expectation => ({ ends: 'succeeds', keeps })

/** The last Ready pod of the app runs on the first worker, and has to stay there. */
const blocksFirstWorker = (app: string) => (): Expectation => ({
  ...{ ends: 'stops', spares: ['worker-1'], keeps: { [app]: 1 } },
  names: [new RegExp(`default/${app}`)],
})

/** No machine may end while the pods that left it are missing, because it could take them back. */
const awaitsRecovery = ({ fate }: Traits): Expectation => ({
  ...{ ends: 'stops', costs: fate === 'returns' ? 1 : 0, keeps: { web: 1 } },
  names: [/default\/web/],
  givesBack: true,
})

/** From the first eviction of a member until the next node goes down, other pods take the room that Kobe has predicted. */
function takeRoomOfMembers(cell: Cell): void {
  const { api } = cell
  let fillers: Stored[] | undefined
  const fill = ({ metadata: { name: nodeName }, spec }: Stored): Stored[] =>
    (spec.unschedulable ? [] : [1, 2, 3, 4]).map((index) =>
      api.create(PODS, {
        metadata: { name: `filler-${nodeName}-${index}`, namespace: 'default', labels: {} },
        spec: { ...requesting('1'), nodeName },
      }),
    )
  cell.onEviction((pod) => {
    if (appOf(pod).startsWith('db')) fillers ??= api.all(NODES).flatMap(fill)
  })
  cell.onDown(() => {
    for (const { metadata } of fillers?.splice(0) ?? []) queueMicrotask(() => api.delete(PODS, metadata))
  })
}

/** The first worker proves the change, so that the next two go together. */
const BATCH_OF_TWO = { chosen: 3, bystanders: 2, settings: { maxUnavailable: 2 }, begin: takeRoomOfMembers }

const member = (homes: readonly number[]) => ({ ...SLOW, homes, pod: requesting('1') })

export const WORKLOADS = {
  'both replicas share a node': {
    apps: [deployment('web', 2, TOGETHER)],
    expects: succeedsWith({ web: 1 }),
  },
  'an operator owns both replicas': {
    apps: [deployment('broker', 2, { ...TOGETHER, kind: 'Custom' })],
    expects: succeedsWith({ broker: 1 }),
  },
  'two apps share a Service and a node': {
    apps: ['blue', 'green'].map((name) => deployment(name, 1, { ...SLOW, service: 'shop', homes: [1] })),
    expects: succeedsWith({ shop: 1 }),
  },
  'a majority shares a node': {
    apps: [statefulSet('db', 3, SLOW)],
    expects: succeedsWith({ db: 2 }),
  },
  'members share a batch': {
    chosen: 3,
    bystanders: 1,
    apps: [statefulSet('db', 5, { ...SLOW, homes: [1, 2, 3, 4, 4] })],
    settings: { maxUnavailable: 2 },
    expects: succeedsWith({ db: 4 }),
  },
  'a member loses its predicted room': {
    ...BATCH_OF_TWO,
    apps: [statefulSet('db', 3, member([4, 2, 3]))],
    expects: ({ fate }) => ({ ends: fate === 'returns' ? 'succeeds' : 'either', keeps: { db: 2 } }),
  },
  'members of two databases wait for each other': {
    ...BATCH_OF_TWO,
    apps: [statefulSet('db', 3, member([2, 3, 4])), statefulSet('db2', 3, member([3, 2, 4]))],
    expects: ({ fate }) => ({ ends: fate === 'returns' ? 'succeeds' : 'either', keeps: { db: 2, db2: 2 } }),
  },
  'successors start slowly': {
    apps: [deployment('web', 2, SLOW)],
    begin(cell) {
      cell.onDown((name) => {
        if (cell.way.fate !== 'returns' && cell.serving('web').length < 2)
          cell.harm(`${name} went for good before web had recovered`)
      })
    },
    expects: succeedsWith({ web: 1 }),
  },
  'successors are refused': {
    apps: [deployment('web', 2, { trouble: 'quota' })],
    expects: awaitsRecovery,
  },
  'successors find no node': {
    apps: [deployment('web', 2)],
    begin: (cell) => cell.onAdmission((pod) => Object.assign(pod.spec, { nodeSelector: { pool: 'missing' } })),
    // A Pending pod may be waiting for the node's successor, so a replacement without surge has to try one.
    expects: (way) => ({ ...awaitsRecovery(way), costs: COST_OF_BAD_CHANGE[way.fate] }),
  },
  'a flapping pod hides a failed successor': {
    chosen: 1,
    bystanders: 1,
    apps: [deployment('web', 3, { homes: [1, 2, 2] })],
    begin(cell) {
      const { metadata, status } = cell.pods('web').find(({ spec }) => spec.nodeName === 'worker-2')
      const finishedAt = formatTimestamp(cell.clock.now() - 5_000)
      const restarted = {
        ...{ restartCount: 3, state: { running: { startedAt: finishedAt } } },
        lastState: { terminated: { exitCode: 1, reason: 'Error', startedAt: finishedAt, finishedAt } },
      }
      const containerStatuses = [{ ...status.containerStatuses[0], ...restarted }]
      cell.api.patch(PODS, metadata, { status: { containerStatuses } }, { subresource: 'status' })
      cell.onAdmission((pod) => Object.assign(pod.metadata.annotations, scripted({ 'never-ready': 'true' })))
    },
    expects: awaitsRecovery,
  },
  'a budget allows no eviction': {
    apps: [deployment('web', 1, { budget: { name: 'web', spec: { maxUnavailable: 0 } } })],
    settings: { drainTimeout: '30s' },
    expects: blocksFirstWorker('web'),
  },
  'the other replica is sick': {
    apps: [deployment('web', 2, { isSick: true })],
    expects: blocksFirstWorker('web'),
  },
  'the last pod would be refused': {
    apps: [deployment('web', 1, { refusedBy: 'security' })],
    expects: blocksFirstWorker('web'),
  },
  'a webhook must admit its successor': {
    apps: [deployment('gate', 1, { isWebhook: true })],
    expects: blocksFirstWorker('gate'),
  },
  'an injector moves with its pods': {
    apps: [deployment('injector', 1, SLOW), deployment('web', 2, { injectedBy: 'injector' })],
    begin(cell) {
      cell.onAdmission((pod) => {
        if (appOf(pod) === 'web' && !pod.metadata.labels.sidecar) cell.harm('a pod of web started without its sidecar')
      })
    },
    expects: succeedsWith({ web: 1 }),
  },
  'a long job outlasts its own timeout': {
    apps: [deployment('web', 2), deployment('job', 1, { kind: 'Job', script: { 'run-for': '10h' } })],
    settings: { drainTimeout: '30s', jobTimeout: '2m' },
    begin(cell) {
      const [job] = cell.pods('job')
      const until = cell.clock.now() + 120_000
      cell.api.patch(PODS, job.metadata, { metadata: { labels: { 'kobe.kunobi.ninja/drain': 'wait-completed' } } })
      cell.onEviction(
        (pod) => appOf(pod) === 'job' && cell.clock.now() < until && cell.harm('the long job was evicted early'),
      )
    },
    expects: () => ({ ends: 'succeeds', keeps: { web: 1 }, reports: [/Ended while running: Job default\/job/] }),
  },
  'a long job outlasts the timeouts': {
    apps: [deployment('web', 2), deployment('job', 1, { kind: 'Job', script: { 'run-for': '10h' } })],
    settings: { drainTimeout: '30s', nodeTimeout: '2m' },
    begin(cell) {
      const [job] = cell.pods('job')
      const isRunning = (): boolean => cell.pods('job')[0]?.status.phase === 'Running'
      cell.api.patch(PODS, job.metadata, { metadata: { labels: { 'kobe.kunobi.ninja/drain': 'wait-completed' } } })
      cell.clock.setTimer(240_000, () => cell.script(job, { 'run-for': '1s' }))
      cell.onEviction((pod) => appOf(pod) === 'job' && isRunning() && cell.harm('the long job was evicted'))
      cell.onDown((name) => name === 'worker-1' && isRunning() && cell.harm('the long job went down with its node'))
    },
    expects: succeedsWith({ web: 1 }),
  },
} as const satisfies Readonly<Record<string, Hazard>>
