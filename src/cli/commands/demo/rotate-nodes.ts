/** Runs the second part of the demo: workers are replaced, and a PodDisruptionBudget makes a drain wait. */

import { NODES } from '../../../api/builtin/node.ts'
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import { DISRUPTION_BUDGETS } from '../../../api/builtin/policy.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { NODE_OPERATIONS } from '../../../api/v1alpha1/resources.ts'
import { createInformer } from '../../../kube/cache/informer.ts'
import { systemClock } from '../../../kube/clock.ts'
import { DEMO_CLUSTER, hasDemoStarted } from '../../local-kobe/demo-nodes.ts'
import { rollBadPatch } from './bad-patch.ts'
import { demoFailure, type Session } from './session.ts'

export interface NodeFigures {
  readonly replacedNodes: number
  readonly budgetWaitSeconds: number
  /** The node at which Kobe stopped the demo's bad patch. No other node got that patch. */
  readonly suspectNode: string
  readonly workloads: readonly { readonly name: string; readonly pods: number; readonly fewestReadyPods: number }[]
}

const BUDGET = { name: 'db', namespace: 'default' }
/**
 * How long the demo lets the database's PodDisruptionBudget block a drain. This is long enough for the drain to retry,
 * and for the viewer to see it wait.
 */
const HOLD_MS = 5_000

export async function rotateNodes(session: Session): Promise<NodeFigures> {
  const { kobe, say, patch, until, host, signal } = session
  const pods = createInformer(host, PODS, { namespace: BUDGET.namespace })
  await pods.start(signal)
  // Each PodDisruptionBudget of the demo is named after the `app` label of its pods, and allows one of them to be unavailable.
  const podsOf = (app: string) => pods.list().filter(({ metadata }) => metadata.labels?.['app'] === app)
  const readyOf = (app: string) =>
    podsOf(app).filter((pod) => hasReadyCondition(pod) && !pod.metadata.deletionTimestamp)
  await until('the workloads to start', () => hasDemoStarted(host))
  await until('their pods to be seen', () => pods.list().every(hasReadyCondition))
  const workloads = (await host.list(DISRUPTION_BUDGETS)).items.map(({ metadata: { name } }) => ({
    name,
    pods: podsOf(name).length,
    fewestReadyPods: readyOf(name).length,
  }))
  pods.on(() => {
    for (const one of workloads) one.fewestReadyPods = Math.min(one.fewestReadyPods, readyOf(one.name).length)
  })
  const nodeUids = async () => (await host.list(NODES)).items.map(({ metadata }) => metadata.uid)
  const before = await nodeUids()

  say('The database allows no disruption for now, as during a backup. Then the workers get a new image.')
  await patch(DISRUPTION_BUDGETS, BUDGET, { spec: { maxUnavailable: 0 } })
  await until(
    'the budget to close',
    async () => (await host.get(DISRUPTION_BUDGETS, BUDGET)).status?.disruptionsAllowed === 0,
  )
  const [budgetWaitSeconds] = await Promise.all([
    holdDrain(session, () => readyOf(BUDGET.name)),
    kobe(`node rotate ${DEMO_CLUSTER} --group workers --image v2 --exit-on-freeze`),
  ])
  const suspectNode = await rollBadPatch(session)

  const hurt = workloads.find((one) => one.fewestReadyPods < one.pods - 1)
  if (hurt !== undefined)
    throw demoFailure(`only ${hurt.fewestReadyPods} of ${hurt.pods} pods of ${hurt.name} stayed Ready`)
  const after = await nodeUids()
  return {
    replacedNodes: before.filter((uid) => !after.includes(uid)).length,
    budgetWaitSeconds,
    suspectNode,
    workloads,
  }
}

/**
 * Waits until the database's PodDisruptionBudget has blocked a drain for `HOLD_MS`, then changes it to allow one
 * eviction. Returns the seconds that the drain waited.
 */
async function holdDrain({ say, patch, until, host }: Session, readyPods: () => Pod[]): Promise<number> {
  const guarded = readyPods()
  const nodes = guarded.map(({ spec }) => spec.nodeName)
  const requireUntouched = (): void => {
    const uids = readyPods().map(({ metadata }) => metadata.uid)
    if (!guarded.every(({ metadata }) => uids.includes(metadata.uid)))
      throw demoFailure('a pod of the database was stopped against its budget')
  }
  await until('a drain to reach the database', async () => {
    requireUntouched()
    const inProgress = (await host.list(NODE_OPERATIONS)).items.flatMap(({ status }) => status?.nodes ?? [])
    return inProgress.some(({ name, cause }) => cause?.reason === 'BudgetExhausted' && nodes.includes(name))
  })
  const began = systemClock.monotonic()
  await until('the end of the pause', () => systemClock.monotonic() - began >= HOLD_MS)
  requireUntouched()
  say(
    `Kobe waits for the budget, and all ${guarded.length} pods of the database still run. Now one of them may go at a time.`,
    'busy',
  )
  await patch(DISRUPTION_BUDGETS, BUDGET, { spec: { maxUnavailable: 1 } })
  return Math.round((systemClock.monotonic() - began) / 1000)
}
