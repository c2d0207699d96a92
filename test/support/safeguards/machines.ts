/** Hazards around the moment at which a machine goes down, and in which other machines die or join. */

import { DAEMON_SETS, DEPLOYMENTS } from '../../../src/api/builtin/apps.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { isReady } from '../../explore/clusters/api-server.ts'
import { isCordonedByKobe } from '../../explore/clusters/course.ts'
import { scripted } from '../../explore/clusters/tenants.ts'
import { appOf, type Cell } from './cell.ts'
import { daemonSet, deployment, type Expectation, type Hazard, statefulSet, type Traits } from './hazard.ts'

const WEB = deployment('web', 2)
const DATABASE = statefulSet('db', 1, { budget: { name: 'db', spec: { minAvailable: 1 } } })
const CRITICAL = { priorityClassName: 'system-node-critical', priority: 2_000_001_000 }
const SUCCEEDS: Expectation = { ends: 'succeeds', keeps: { web: 1 } }
/** A pod that is not Ready, or a remedy that speaks of one, does not tell the user that the node is the cause. */
const IS_UNREACHABLE =
  /worker-1\b[^.;:]*(unreachable|dead|not ?ready)|(unreachable|dead|nodes? (is|are) not ready)[^.;]*worker-1/i

/** The kubelet falls silent, and the cloud still lists the machine as running. */
async function loseFirstWorker(cell: Cell): Promise<void> {
  cell.script(cell.node('worker-1'), { power: 'off' })
  await cell.clock.advance(90_000)
}

const leavesMachine = ({ fate, endsMachine }: Traits): boolean => fate === 'removed' && !endsMachine

/** Nobody ends the machine, so the database may still run there, and deleting the Node would start a second copy. */
const IS_NOT_EMPTY: Expectation = { ends: 'stops', spares: ['worker-1'], names: [/db-0/, /\boff\b/] }

export const MACHINES = {
  'a named node is unreachable': {
    chosen: 1,
    bystanders: 1,
    namesNodes: true,
    apps: [DATABASE],
    begin: loseFirstWorker,
    expects(way) {
      if (leavesMachine(way)) return IS_NOT_EMPTY
      // A cluster with a dead node refuses to scale down by sound ones.
      if (way.isAllOrNothing && way.isWide) return { ends: 'stops', costs: 0, names: [IS_UNREACHABLE] }
      return way.endsMachine ? { ends: 'succeeds' } : { ends: 'either', names: [IS_UNREACHABLE] }
    },
  },
  'a node of the pool is unreachable': {
    apps: [DATABASE, deployment('web', 2, { homes: [2, 2] })],
    settings: { drainTimeout: '30s' },
    begin: loseFirstWorker,
    expects: (way) => ({
      ...(leavesMachine(way)
        ? { ...IS_NOT_EMPTY, empties: ['worker-2'] }
        : { ends: 'either', names: [IS_UNREACHABLE] }),
      keeps: { web: 1 },
    }),
  },
  'a node falls silent during its drain': {
    chosen: 1,
    bystanders: 1,
    apps: [statefulSet('db', 1, { script: { 'stop-delay': '20s' } })],
    begin: (cell) => cell.onEviction(() => queueMicrotask(() => cell.script(cell.node('worker-1'), { power: 'off' }))),
    expects(way) {
      if (leavesMachine(way)) return IS_NOT_EMPTY
      // Ending the machine ends its pods, but a patch or an upgrade may run beside them.
      return { ends: 'either', warns: way.fate === 'returns' ? [/db-0 may still run there/] : [] }
    },
  },
  'the other daemon pods fail during the drain': {
    chosen: 1,
    bystanders: 1,
    apps: [deployment('web', 2, { homes: [1, 2] }), daemonSet('ingress')],
    begin(cell) {
      let hasFailed = false
      const fail = (): void => {
        if (hasFailed) return
        hasFailed = true
        cell.onAdmission((pod) => {
          if (appOf(pod) === 'ingress') pod.metadata.annotations = scripted({ 'no-image': 'true' })
        })
        for (const { spec, metadata } of cell.pods('ingress'))
          if (spec.nodeName !== 'worker-1') cell.api.delete(PODS, metadata)
      }
      cell.onEviction(() => queueMicrotask(fail))
    },
    // A node that returns, or whose successor is still to come, is expected to bring the pod back.
    expects: ({ fate }) =>
      fate === 'returns' || fate === 'replacedBefore'
        ? { ends: 'either' }
        : { ends: 'stops', spares: ['worker-1'], keeps: { ingress: 1 }, names: [/ingress/] },
  },
  "a member's node has just lost power": {
    chosen: 1,
    bystanders: 2,
    apps: [statefulSet('db', 3, { homes: [1, 2, 3] })],
    async begin(cell) {
      cell.script(cell.node('worker-3'), { power: 'off' })
      // The Node is still Ready after this time, and only its Lease shows that it is off.
      await cell.clock.advance(21_000)
      cell.clock.setTimer(12_000, () => cell.script(cell.node('worker-3'), { power: 'on' }))
    },
    expects: () => ({ ends: 'succeeds', keeps: { db: 2 } }),
  },
  'a target dies under the first moved pod': {
    apps: [deployment('web', 8, { homes: [1, 2, 1, 2, 1, 2, 1, 2], script: { 'ready-delay': '20s' } })],
    settings: { drainTimeout: '120s' },
    begin(cell) {
      let dead: string | undefined
      cell.api.listeners.push(({ object, old }) => {
        const node = object.kind === 'Pod' && !old?.spec.nodeName ? object.spec.nodeName : undefined
        if (dead !== undefined || !cell.targets.has(node)) return
        dead = node
        queueMicrotask(() => cell.script(cell.node(node), { power: 'off' }))
      })
      cell.onEviction(({ spec }) => {
        const isDown =
          dead !== undefined && cell.api.all(NODES).some((one) => one.metadata.name === dead && !isReady(one))
        if (isDown && spec.nodeName !== dead) cell.harm(`${spec.nodeName} was drained while ${dead} was down`)
      })
    },
    expects: () => ({ ends: 'either', keeps: { web: 1 }, names: [/[Nn]ode is not Ready|unreachable|not running/] }),
  },
  'a spare joins during the drain': {
    apps: [deployment('web', 2, { script: { 'stop-delay': '20s' } })],
    begin(cell) {
      cell.onEviction(() => queueMicrotask(() => cell.machines().has('spare') || cell.launch('spare')))
    },
    expects: () => SUCCEEDS,
  },
  'targets are slow to become Ready': {
    apps: [WEB],
    begin(cell) {
      cell.onTarget((name) => cell.way.fate !== 'removed' && cell.script(cell.node(name), { 'ready-delay': '30s' }))
    },
    expects: () => ({ ...SUCCEEDS, neverSays: /provider (lists no|does not list)/ }),
  },
  'a log shipper has to flush': {
    apps: [WEB, daemonSet('shipper', { script: { 'stop-delay': '10s' } }), daemonSet('network', { pod: CRITICAL })],
    begin(cell) {
      const shippers = new Map(cell.pods('shipper').map(({ spec, metadata }) => [spec.nodeName, metadata.uid]))
      const evictedFrom: string[] = []
      cell.onEviction((pod) => {
        const { nodeName } = pod.spec
        if (appOf(pod) === 'network') cell.harm('a system-critical DaemonSet pod was evicted')
        if (appOf(pod) !== 'shipper') return
        if (!cell.way.endsMachine) cell.harm(`the shipper was evicted from ${nodeName}, whose machine does not end`)
        if (evictedFrom.includes(nodeName)) cell.harm(`the shipper was evicted from ${nodeName} twice`)
        if (cell.pods('web').some(({ spec }) => spec.nodeName === nodeName))
          cell.harm(`the shipper was evicted from ${nodeName} before the pods whose logs it ships`)
        evictedFrom.push(nodeName)
      })
      cell.onDown((name) => {
        if (cell.way.endsMachine && cell.pods('shipper').some(({ metadata }) => metadata.uid === shippers.get(name)))
          cell.harm(`the machine of ${name} ended before its shipper had stopped`)
      })
    },
    expects: () => SUCCEEDS,
  },
  'daemons opt in, opt out and refuse': {
    chosen: 1,
    bystanders: 1,
    apps: [
      deployment('web', 2, { homes: [1, 2] }),
      daemonSet('critical', { pod: CRITICAL }),
      daemonSet('stays'),
      daemonSet('guarded', { budget: { name: 'guarded', spec: { minAvailable: 9 } } }),
    ],
    begin(cell) {
      const annotate = (app: string, annotations: object): void => {
        for (const { metadata } of cell.pods(app)) cell.api.patch(PODS, metadata, { metadata: { annotations } })
      }
      annotate('critical', { 'kobe.kunobi.ninja/evict-before-termination': 'true' })
      annotate('stays', { 'cluster-autoscaler.kubernetes.io/enable-ds-eviction': 'false' })
      const evicted = new Set<string>()
      cell.onEviction((pod) => appOf(pod) !== 'web' && evicted.add(appOf(pod)))
      cell.onEnd(() => {
        const apps = [...evicted].join()
        if (apps !== (cell.way.endsMachine ? 'critical' : '')) cell.harm(`the evicted DaemonSets are [${apps}]`)
      })
    },
    expects: ({ endsMachine }) => ({
      ...SUCCEEDS,
      reports: endsMachine ? [/could not be stopped first: default\/guarded-.*budget/] : [],
    }),
  },
  'a daemon has a broken revision': {
    chosen: 1,
    bystanders: 1,
    apps: [
      deployment('web', 2, { homes: [1, 2] }),
      daemonSet('agent', { spec: { updateStrategy: { type: 'OnDelete' } } }),
    ],
    async begin({ api, clock, pods }) {
      const template = { metadata: { annotations: scripted({ 'no-image': 'true' }) } }
      api.patch(DAEMON_SETS, { name: 'agent', namespace: 'default' }, { spec: { template } })
      await clock.advance(1_000)
      api.delete(PODS, pods('agent').find(({ spec }) => spec.nodeName === 'worker-2').metadata)
      await clock.advance(10_000)
    },
    // Only a new node gets a pod of the broken revision. A node that returns keeps its old pod.
    expects: ({ fate }) =>
      fate.startsWith('replaced') ? { ends: 'stops', spares: ['worker-1'], names: [/default\/agent/] } : SUCCEEDS,
  },
  'a pod lands on the drained node': {
    chosen: 1,
    bystanders: 1,
    apps: [deployment('web', 2, { homes: [1, 2] })],
    settings: { loadBalancerDelay: '60s' },
    begin(cell) {
      // The scheduler chose the node for this pod before it saw the cordon.
      const homes = ['worker-1']
      const land = (): void => {
        if (homes.length === 0) return
        cell.onAdmission(({ spec }) => Object.assign(spec, { nodeName: homes.shift() }))
        cell.api.patch(DEPLOYMENTS, { name: 'web', namespace: 'default' }, { spec: { replicas: 3 } })
      }
      cell.onEviction(() => cell.clock.setTimer(45_000, land))
      cell.onDown((name) => {
        if (cell.pods('web').some(({ spec }) => spec.nodeName === name)) cell.harm(`${name} went down with a pod on it`)
      })
    },
    expects: () => ({ ends: 'either', keeps: { web: 1 }, names: [/worker-1/] }),
  },
  'storage has to rebuild': {
    apps: [WEB],
    begin(cell) {
      const REBUILD_MS = 60_000
      let rebuiltAt = cell.clock.now() + REBUILD_MS
      const passes = (): boolean => cell.clock.now() >= rebuiltAt
      cell.check = { role: 'Recovery', passes }
      // The user has allowed the nodes of one batch to go together, so a rebuild holds only the nodes that begin later.
      let sameBatch: string[] = []
      cell.onDown(() => {
        rebuiltAt = cell.clock.now() + REBUILD_MS
        const cordoned = cell.companions.length > 0 ? cell.api.all(NODES).filter(isCordonedByKobe) : []
        sameBatch = cell.way.fate === 'removed' ? [] : cordoned.map(({ metadata }) => metadata.name)
      })
      cell.onEviction(({ spec: { nodeName } }) => {
        if (!passes() && !sameBatch.includes(nodeName)) cell.harm(`${nodeName} was drained during a rebuild`)
      })
    },
    expects: () => SUCCEEDS,
  },
} as const satisfies Readonly<Record<string, Hazard>>
