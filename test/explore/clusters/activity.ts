/** What keeps moving in a generated cluster, whatever Kobe does. It shares no code with the planner. */

import { SERVICES } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import type { Clock } from '../../../src/kube/clock.ts'
import { closedGate } from './admission.ts'
import { type FakeApiServer, isReady, podsOfApp, type Stored } from './api-server.ts'
import type { App } from './scenario.ts'

const namespace = 'default'

export function startActivity(api: FakeApiServer, clock: Clock, apps: readonly App[]): void {
  turnOver(
    api,
    clock,
    apps.filter(({ turnsOver }) => turnsOver),
  )
  for (const app of apps) {
    if (app.primary !== undefined) electPrimaries(api, clock, app)
    if (app.rebalancesFor !== undefined) rebalance(api, clock, app.name, app.rebalancesFor)
  }
  api.listeners.push(({ object }) => {
    if (object.kind === 'Pod' && isUnschedulable(object)) clock.setTimer(10, () => preempt(api, object.metadata.uid))
  })
}

/** An app loses a pod a few seconds after it has become whole. The deletions are apart, so that the apps are never whole together. */
function turnOver(api: FakeApiServer, clock: Clock, apps: readonly App[]): void {
  let [wasWhole, deletedAt]: [App[], number] = [[], 0]
  // It outlasts one `nodeTimeout`. Time cannot jump meanwhile, which makes long waits expensive.
  const until = clock.now() + 45 * 60_000
  const tick = (): void => {
    const whole = apps.filter(({ name, replicas }) => podsOfApp(api, name).filter(isReady).length === replicas)
    const due = whole.find((app) => wasWhole.includes(app))
    if (due !== undefined && clock.now() - deletedAt >= 30_000 && !closedGate(api)) {
      api.delete(PODS, podsOfApp(api, due.name).findLast(isReady).metadata)
      deletedAt = clock.now()
    }
    wasWhole = whole.filter((app) => app !== due)
    if (clock.now() < until) clock.setTimer(6_007, tick)
  }
  if (apps.length > 0) tick()
}

export const isPrimary = (pod: Stored): boolean => pod.metadata.labels?.role === 'primary'

/** The next member takes over, which is the worst case for a rollout that goes by name. */
function electPrimaries(api: FakeApiServer, clock: Clock, { name, primary }: App): void {
  const promote = (from: string): void => {
    const ready = podsOfApp(api, name)
      .filter(isReady)
      .sort((a, b) => a.metadata.name.localeCompare(b.metadata.name))
    const next = ready.find(({ metadata }) => metadata.name >= from) ?? ready[0]
    if (next && !ready.some(isPrimary)) api.patch(PODS, next.metadata, { metadata: { labels: { role: 'primary' } } })
  }
  api.create(SERVICES, {
    metadata: { name: `${name}-rw`, namespace },
    spec: { selector: { app: name, role: 'primary' } },
  })
  promote(`${name}-${primary}`)
  api.listeners.push(({ object }) => {
    if (object.kind === 'Pod' && object.metadata.labels?.app === name)
      clock.setTimer(5_000, () => promote(object.metadata.name))
  })
}

function rebalance(api: FakeApiServer, clock: Clock, name: string, seconds: number): void {
  const allow = (maxUnavailable: number) => () =>
    api.patch(DISRUPTION_BUDGETS, { name, namespace }, { spec: { maxUnavailable } })
  api.listeners.push(({ type, object }) => {
    if (type !== 'EVICTED' || object.metadata.labels?.app !== name) return
    clock.setTimer(500, allow(0))
    clock.setTimer(seconds * 1000, allow(1))
  })
}

const isUnschedulable = ({ spec, status }: Stored): boolean =>
  !spec.nodeName && status.conditions?.some(({ reason }: Stored) => reason === 'Unschedulable')

export const WORKER_MILLI_CPU = 4000

export function milliCpuOf({ spec }: Stored): number {
  const cpu = spec.containers[0].resources?.requests?.cpu ?? '0'
  return Number.parseInt(cpu, 10) * (cpu.endsWith('m') ? 1 : 1000)
}

/** The pods that have to leave the node for this one; undefined if that would not help. */
function victimsOn(api: FakeApiServer, node: Stored, pod: Stored): Stored[] | undefined {
  const isSelected = Object.entries(pod.spec.nodeSelector ?? {}).every(
    ([key, value]) => node.metadata.labels[key] === value,
  )
  if (!isSelected || node.spec.unschedulable || !isReady(node)) return undefined
  const residents = api
    .all(PODS)
    .filter((one) => one.spec.nodeName === node.metadata.name && !one.metadata.deletionTimestamp && milliCpuOf(one) > 0)
  const lower = residents.filter(({ spec }) => (spec.priority ?? 0) < pod.spec.priority)
  for (let count = 1; count <= lower.length; count++) {
    const staying = [pod, ...residents.filter((one) => !lower.slice(0, count).includes(one))]
    if (staying.reduce((sum, one) => sum + milliCpuOf(one), 0) <= WORKER_MILLI_CPU) return lower.slice(0, count)
  }
  return undefined
}

/** Like the scheduler, it marks and deletes the victims, and no budget stops it. The pod is bound at once, in place of a nomination. */
function preempt(api: FakeApiServer, uid: string): void {
  const pod = api.all(PODS).find(({ metadata }) => metadata.uid === uid)
  if (pod?.spec.priority === undefined || !isUnschedulable(pod)) return
  const [victims] = api
    .all(NODES)
    .map((node) => victimsOn(api, node, pod))
    .filter((found) => found !== undefined)
    .sort((a, b) => a.length - b.length)
  if (victims === undefined) return
  const status = { subresource: 'status' } as const
  for (const {
    metadata,
    status: { conditions = [] },
  } of victims) {
    const mark = { type: 'DisruptionTarget', status: 'True', reason: 'PreemptionByScheduler' }
    api.patch(PODS, metadata, { status: { conditions: [...conditions, mark] } }, status)
    api.delete(PODS, metadata, { gracePeriodSeconds: 0 })
  }
  api.patch(PODS, pod.metadata, { spec: { nodeName: victims[0].spec.nodeName } })
  api.patch(PODS, pod.metadata, { status: { conditions: null } }, status)
}
