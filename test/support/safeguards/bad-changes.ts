/** Hazards in which something is wrong with the targets: the changed, new or staying nodes that are meant to take the pods. */

import { DEPLOYMENTS } from '../../../src/api/builtin/apps.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { SUSPECTED_BY } from '../../explore/clusters/course.ts'
import { scripted } from '../../explore/clusters/tenants.ts'
import { appOf, type Cell } from './cell.ts'
import { COST_OF_BAD_CHANGE, daemonSet, deployment, type Expectation, type Hazard, type Traits } from './hazard.ts'

const WEB = deployment('web', 2)

const stopsInTime = ({ fate }: Traits, ...names: RegExp[]): Expectation => ({
  ...{ ends: 'stops', costs: COST_OF_BAD_CHANGE[fate], countsEmptyWorkers: true, keeps: { web: 1 } },
  names,
})

/** After a failed trial, the pods are back on sound nodes, and the result says which node is to blame. */
const failsTrial = (way: Traits): Expectation => ({
  ...stopsInTime(way, /suspect/i),
  restores: ['web'],
  givesBack: true,
})

const onTargets =
  (script: Readonly<Record<string, string>>) =>
  (cell: Cell): void =>
    cell.onPodOnTarget((pod) => cell.script(pod, script))

/** Only `shop` suffers from the change, and by name its node would go last. */
const ONE_VICTIM = {
  chosen: 12,
  staying: 4,
  apps: [
    deployment('web', 11, { homes: Array.from({ length: 11 }, (_, index) => index + 1) }),
    deployment('shop', 3, { homes: [12, 12, 12] }),
  ],
  settings: { soak: '20s' },
  expects: (way: Traits): Expectation => ({ ...failsTrial(way), keeps: { shop: 2 }, restores: ['web', 'shop'] }),
}

const isOnTarget = (cell: Cell, app: string): boolean =>
  cell.pods(app).some(({ spec, metadata }) => cell.targets.has(spec.nodeName) && !metadata.deletionTimestamp)

/** Calls the listener for each pod of `shop` that is placed on a target. Only one may get there, and it has to leave again. */
function onVictim(cell: Cell, listener?: (pod: unknown) => void): void {
  let affected = 0
  cell.onPodOnTarget((pod) => {
    if (appOf(pod) !== 'shop') return
    if (++affected > 1) cell.harm('more than one pod of shop met the change')
    listener?.(pod)
  })
  cell.onEnd(() => isOnTarget(cell, 'shop') && cell.harm('a pod of shop is left on a target'))
}

const hasSuspect = ({ api }: Cell): boolean =>
  api.all(NODES).some(({ metadata, spec }) => spec.unschedulable && SUSPECTED_BY in (metadata.annotations ?? {}))

const FAILS_SERVICE_CHECK: Hazard = {
  chosen: 3,
  apps: [deployment('web', 3)],
  settings: { soak: '20s' },
  begin(cell) {
    const passes = (): boolean => !cell.serving('web').some(({ spec }) => cell.targets.has(spec.nodeName))
    cell.check = { role: 'Service', passes }
    cell.onEnd(() => passes() || cell.harm('pods are left on a target, where they fail the service check'))
  },
  expects: failsTrial,
}

/** Only `solo` fails the service check on a target. From then on, `protect` keeps it from being evicted. */
function failsWhileProtected(protect: (cell: Cell) => void): Hazard {
  return {
    chosen: 3,
    apps: [deployment('solo', 1, { homes: [2] }), deployment('web', 2, { homes: [1, 3] })],
    settings: { soak: '20s' },
    begin(cell) {
      protect(cell)
      cell.check = {
        role: 'Service',
        passes: () => !cell.serving('solo').some(({ spec }) => cell.targets.has(spec.nodeName)),
      }
      cell.onEviction((pod) => {
        if (appOf(pod) === 'solo' && cell.targets.has(pod.spec.nodeName))
          cell.harm('the protected pod of solo was evicted')
      })
    },
    expects: () => ({ ends: 'stops', restores: ['solo'], names: [/signal/] }),
  }
}

export const BAD_CHANGES = {
  'targets are cordoned': {
    chosen: 3,
    apps: [deployment('web', 3)],
    begin: (cell) => cell.onTarget((name) => cell.patchNode(name, { spec: { unschedulable: true } })),
    // A node that returns still has the cordon of its own drain, which Kobe lifts.
    expects: (way) =>
      way.fate === 'returns' ? { ends: 'succeeds', keeps: { web: 1 } } : stopsInTime(way, /cordon|schedulable/),
  },
  'targets have a new taint': {
    apps: [WEB],
    begin: (cell) => cell.onTarget((name) => cell.taint(name, { key: 'example.com/no-agent', effect: 'NoSchedule' })),
    expects: (way) => ({ ...stopsInTime(way, /no-agent/), restores: ['web'] }),
  },
  'targets pull no image': {
    apps: [WEB],
    begin: onTargets({ 'no-image': 'true' }),
    expects: failsTrial,
  },
  'pods crash within the set soak': {
    apps: [WEB],
    settings: { soak: '20s' },
    begin: onTargets({ 'crash-after': '10s' }),
    expects: failsTrial,
  },
  'pods crash within the default soak': {
    apps: [WEB],
    settings: { soak: 'default' },
    begin: onTargets({ 'crash-after': '25s' }),
    expects: failsTrial,
  },
  'pods crash on targets, and one already did before': {
    chosen: 4,
    apps: [deployment('web', 4)],
    settings: { soak: '20s' },
    async begin(cell) {
      cell.script(
        cell.pods('web').find(({ spec }) => spec.nodeName === 'worker-1'),
        { 'crash-after': '2s' },
      )
      await cell.clock.advance(60_000)
      onTargets({ 'crash-after': '2s' })(cell)
    },
    // Where the crashing pod moves straight to a target, its failure there says nothing, and costs one more node.
    expects: (way) => ({
      ...stopsInTime(way, /suspect/i),
      costs: COST_OF_BAD_CHANGE[way.fate] + 1,
      keeps: { web: way.fate === 'returns' && !way.isWide ? 3 : 2 },
    }),
  },
  'a start-first pod would crash': {
    apps: [WEB, deployment('solo', 1)],
    settings: { soak: '20s' },
    begin(cell) {
      const annotations = { 'kobe.kunobi.ninja/start-first': 'true' }
      cell.api.patch(DEPLOYMENTS, { name: 'solo', namespace: 'default' }, { metadata: { annotations } })
      onTargets({ 'crash-after': '10s' })(cell)
    },
    expects: (way) => ({ ...failsTrial(way), keeps: { web: 1, solo: 1 } }),
  },
  'pods fail the service check': FAILS_SERVICE_CHECK,
  'a start-first pod fails the service check': failsWhileProtected(({ api }) => {
    const annotations = { 'kobe.kunobi.ninja/start-first': 'true' }
    api.patch(DEPLOYMENTS, { name: 'solo', namespace: 'default' }, { metadata: { annotations } })
  }),
  'a protected successor fails the service check': failsWhileProtected((cell) =>
    cell.onAdmission((pod) => {
      if (appOf(pod) === 'solo') pod.metadata.annotations['karpenter.sh/do-not-disrupt'] = '30m'
    }),
  ),
  'targets close after the last eviction': {
    apps: [deployment('web', 2, { homes: [1, 1] })],
    settings: { soak: '20s', loadBalancerDelay: '90s' },
    begin(cell) {
      const close = (name: string): void => cell.taint(name, { key: 'example.com/no-network', effect: 'NoSchedule' })
      const hasLeft = (): boolean =>
        cell.serving('web').filter(({ spec }) => cell.targets.has(spec.nodeName)).length > 1
      let isClosing = false
      cell.api.listeners.push(() => {
        if (isClosing || cell.wentDown.includes('worker-1') || !hasLeft()) return
        isClosing = true
        for (const { spec } of cell.serving('web')) cell.clock.setTimer(3_000, () => close(spec.nodeName))
      })
    },
    // Elsewhere, no target has the pods before their node goes, or the change is proven by then.
    expects: ({ fate }) =>
      fate === 'removed' ? { ends: 'stops', spares: ['worker-1'], names: [/no-network/] } : { ends: 'either' },
  },
  'Kobe is killed while it tests a service check': { ...FAILS_SERVICE_CHECK, isKilledWhen: hasSuspect },
  'Kobe is killed while it tests a bad node': {
    apps: [WEB],
    settings: { soak: '20s' },
    begin: onTargets({ 'crash-after': '10s' }),
    isKilledWhen: hasSuspect,
    expects: failsTrial,
  },
  'Kobe is killed while it tests a sound node': {
    apps: [WEB],
    settings: { soak: '20s' },
    begin(cell) {
      let crashes = false
      cell.onPodOnTarget((pod) => {
        crashes = true
        cell.script(pod, { 'crash-after': '10s' })
      })
      cell.onAdmission(
        ({ metadata }) => crashes && Object.assign(metadata, { annotations: scripted({ 'crash-after': '10s' }) }),
      )
      cell.onEnd(() => hasSuspect(cell) && cell.harm('a sound node stays cordoned'))
    },
    isKilledWhen: hasSuspect,
    expects: (way) => stopsInTime(way, /is not the cause/),
  },
  "only one workload's pods crash": {
    ...ONE_VICTIM,
    begin: (cell) => onVictim(cell, (pod) => cell.script(pod, { 'crash-after': '10s' })),
  },
  "only one workload's service check fails": {
    ...ONE_VICTIM,
    begin(cell) {
      cell.check = { role: 'Service', passes: () => !isOnTarget(cell, 'shop') }
      onVictim(cell)
    },
  },
  "a later workload's check fails now and then": {
    ...ONE_VICTIM,
    chosen: 3,
    apps: [WEB, deployment('api', 2), deployment('shop', 3, { homes: [3, 3, 3] })],
    begin(cell) {
      let since = Number.POSITIVE_INFINITY
      // It fails for six seconds in every fifteen, and has just recovered when the pod's own soak of 20 seconds ends.
      const passes = (): boolean => !isOnTarget(cell, 'shop') || (cell.clock.now() - since) % 15_000 < 9_000
      cell.check = { role: 'Service', passes }
      onVictim(cell, () => {
        since = Math.min(since, cell.clock.now())
      })
    },
    expects: (way) => ({ ...ONE_VICTIM.expects(way), costs: COST_OF_BAD_CHANGE[way.fate] + 1, givesBack: false }),
  },
  'a workload crashes after others have passed': {
    ...ONE_VICTIM,
    chosen: 3,
    apps: [WEB, deployment('api', 2), deployment('shop', 3, { homes: [3, 3, 3] })],
    begin: (cell) => onVictim(cell, (pod) => cell.script(pod, { 'crash-after': '10s' })),
    // The node with two workloads goes before that of `shop`. It passes its trial, and so is not given back.
    expects: (way) => ({ ...ONE_VICTIM.expects(way), costs: COST_OF_BAD_CHANGE[way.fate] + 1, givesBack: false }),
  },
  'the first target loses power on trial': {
    apps: [WEB],
    // The soak outlasts half of the Lease, and ends before the Node stops being Ready.
    settings: { soak: '35s' },
    begin(cell) {
      let isCut = false
      cell.onPodOnTarget(({ spec }) => {
        if (!isCut) cell.clock.setTimer(3_000, () => cell.script(cell.node(spec.nodeName), { power: 'off' }))
        isCut = true
      })
    },
    expects: (way) => stopsInTime(way),
  },
  'a daemon fails on targets': {
    apps: [WEB, daemonSet('agent')],
    begin(cell) {
      const fail = (pod: unknown): void => cell.script(pod, { 'never-ready': 'true' })
      cell.onPodOnTarget((pod) => appOf(pod) === 'agent' && fail(pod))
      cell.onTarget((name) => {
        if (cell.taken.includes(name)) for (const pod of cell.pods('agent')) if (pod.spec.nodeName === name) fail(pod)
      })
    },
    // Nothing changes on a staying node, so its DaemonSet pod goes on running.
    expects: (way) => (way.fate === 'removed' ? { ends: 'succeeds', keeps: { web: 1 } } : stopsInTime(way, /agent/)),
  },
} as const satisfies Readonly<Record<string, Hazard>>
