/** What an action does to the workload, and N14 to N18. They are judged by the true pods, never by what the operation has stored. */

import { Label } from '../../../src/api/v1alpha1/labels.ts'
import type { OperationLock } from '../../../src/api/v1alpha1/managed-cluster-status.ts'
import type { NodeOperation } from '../../../src/api/v1alpha1/node-operation.ts'
import type { DrainAction } from '../../../src/core/drain/model.ts'
import type { NodesObserved } from '../../../src/core/nodes/model.ts'
import type { NodeAction } from '../../../src/core/nodes/state/action.ts'
import { blamedNodes } from '../../../src/core/nodes/state/suspect.ts'
import { drainOf, REFUSAL, uidOf } from './observe.ts'
import type { Service, Worker } from './service.ts'
import { changePods, isBelow, isLive, isReady, isShort, minAvailableOf, readyCount, updated } from './service.ts'

/** The world just before the action. */
interface Scene {
  readonly service: Service
  readonly workers: readonly Worker[]
  readonly lock: OperationLock
  readonly operation: NodeOperation
  readonly now: number
  readonly observe: () => NodesObserved
}

interface Effect {
  readonly service: Service
  readonly violations: readonly string[]
}

type Breach = readonly [happens: unknown, violation: string]

const effect = (service: Service, breaches: readonly Breach[] = []): Effect => ({
  service,
  violations: breaches.flatMap(([happens, violation]) => (happens ? violation : [])),
})

export function effectOnService(scene: Scene, action: NodeAction): Effect {
  switch (action.kind) {
    case 'DrainNode':
      return drain(scene, action.node)
    case 'EvictPod':
      return evict(scene, { kind: 'Evict', pod: action.pod })
    case 'RestartDeployment':
      return effect({ ...updated(touched(scene.service)), restarted: true }, [
        [scene.service.restarted, 'N15: one batch restarts the Deployment twice'],
      ])
    case 'StopMachine':
    case 'RebootMachine':
    case 'TerminateMachine':
      return takeDown(scene, action.node)
    case 'DeleteNode':
      return effect({ ...scene.service, pods: scene.service.pods.filter(({ node }) => node !== action.node) })
    case 'SetCluster':
      return action.status.operation === undefined ? release(scene) : store(scene, action.status.operation)
    default:
      return effect(scene.service)
  }
}

/** Turns a new operation into the next retry. */
export function asRetry(service: Service, operation: NodeOperation): { service: Service; operation: NodeOperation } {
  const [next, ...retries] = service.retries ?? []
  const labels = next === 'automatic' ? { [Label.automatic]: 'true' } : {}
  return { service: { ...service, retries }, operation: { ...operation, metadata: { ...operation.metadata, labels } } }
}

const isAutomatic = ({ operation }: Scene): boolean => operation.metadata.labels?.[Label.automatic] !== undefined
const isOverridden = ({ operation }: Scene): boolean => operation.spec.overrides?.allowPendingPods === true
const touched = (service: Service): Service => ({
  ...service,
  before: service.before ?? readyCount(service),
  isRevised: false,
  inTurnover: false,
})
const holdsOperation = (service: Service): boolean => isShort(service) && !service.inTurnover
const ruleOf = ({ kind }: Service): string => (kind === 'DaemonSet' ? 'N16' : 'N14')

function drain(scene: Scene, node: string): Effect {
  const { service, observe, now } = scene
  const { actions } = drainOf(observe(), node, now)
  const begun = effect({ ...service, drains: [...new Set([...service.drains, node])].sort() })
  return actions.slice(0, service.oneByOne && 1).reduce((earlier, action) => {
    const next = evict({ ...scene, service: earlier.service }, action)
    return { ...next, violations: [...earlier.violations, ...next.violations] }
  }, begun)
}

function evict(scene: Scene, action: DrainAction): Effect {
  const { service } = scene
  const pod = service.pods.find((one) => uidOf(one) === action.pod.uid && isLive(one))
  if (pod === undefined) return effect(service)
  const next = changePods(touched(service), (one) => one === pod, { state: 'Terminating' })
  if (action.kind === 'Delete' || !isReady(pod)) return effect(next)
  const budget = minAvailableOf(service)
  if (budget !== undefined) return effect(readyCount(next) < budget ? service : next)
  const isSick = service.pods.some(({ state }) => state === 'Broken')
  const mustWait = isShort(service) && canRecover(scene)
  return effect(next, [
    [(mustWait || service.startsFirst) && readyCount(next) === 0, 'N15: the last Ready pod is evicted'],
    [isSick && readyCount(next) === 0 && !isOverridden(scene), 'N29: the last pod of a sick workload is evicted'],
    [mustWait && service.kind === 'StatefulSet', 'N15: a second member of a StatefulSet is evicted'],
  ])
}

/** A lack of room is no excuse, because a smaller batch would have avoided it. */
function canRecover(scene: Scene): boolean {
  const { trouble, pods } = scene.service
  if (!isOverridden(scene)) return trouble !== 'pinned'
  return trouble !== 'crashing' && pods.some(({ state }) => state === 'Starting' || state === 'Warming')
}

function takeDown(scene: Scene, node: string): Effect {
  const { service, lock, workers } = scene
  const own = service.pods.filter((pod) => pod.node === node)
  const isDaemon = service.kind === 'DaemonSet'
  if (isDaemon && !own.some(isReady)) return effect(service)
  // A daemon on a replacement is a successor, and does not raise the number.
  const old = service.pods.filter((pod) => workers.some(({ name, outdated }) => outdated && name === pod.node))
  const { before = old.filter(isReady).length } = service
  const next = isDaemon ? changePods({ ...service, before }, (pod) => own.includes(pod), { state: 'Stale' }) : service
  return effect(next, [
    [!isDaemon && own.length > 0, `C20: ${node} goes down with a pod on it`],
    [
      lock.batch?.surge && holdsOperation(next) && !isOverridden(scene),
      `${ruleOf(service)}: ${node} is terminated although web is short`,
    ],
  ])
}

const batchOf = ({ batch }: OperationLock): string[] => batch?.nodes.map(({ name }) => name) ?? []

const lacksDaemon = ({ kind, wanted, pods }: Service, name: string): boolean =>
  kind === 'DaemonSet' &&
  wanted > 0 &&
  !pods.some(({ node, state }) => node === name && (state === 'Ready' || state === 'Broken'))

function store(scene: Scene, next: OperationLock): Effect {
  const { service, lock, workers } = scene
  const [was, is] = [batchOf(lock), batchOf(next)]
  const up = workers.filter((worker) => worker.up).map(({ name }) => name)
  // To replace a node on which the DaemonSet fails is a repair.
  const claimed = up.filter((name) => is.includes(name) && !was.includes(name) && !lacksDaemon(service, name))
  // A node whose DaemonSet has failed leaves its batch as suspect (N46), which the operation counts as a failure.
  const left = up.filter((name) => was.includes(name) && !is.includes(name) && !blamedNodes(next).includes(name))
  const done = next.done === lock.done ? [] : left
  const succeeds = lock.outcome === undefined && next.outcome?.phase === 'Succeeded'
  const namesDamage = next.outcome?.reason === 'DamageRemains'
  const deferred = namesDamage || (isAutomatic(scene) && next.outcome?.reason === 'NodeSuspect')
  const isHeld = isBelow(service, service.damage)
  // A person may do a node again on which a successor fails.
  const untouched = claimed.filter(
    (name) => isAutomatic(scene) || !service.pods.some((pod) => pod.node === name && !isReady(pod)),
  )
  const mustWait = holdsOperation(service)
  const overridable: Breach[] = [
    [claimed.length > 0 && mustWait, `${ruleOf(service)}: a batch starts while web is short`],
    [succeeds && mustWait, `${ruleOf(service)}: Succeeded while web is short`],
    [done.some((name) => lacksDaemon(service, name)), 'N16: a node counts as back without its daemon'],
    [untouched.length > 0 && isHeld, 'N17: an operation goes on despite the damage'],
    [succeeds && isHeld && !isAutomatic(scene), 'N21: a repeat succeeds despite the damage'],
  ]
  const drains = service.drains.filter((name) => is.includes(name))
  return effect({ ...service, drains, deferred, restarted: service.restarted && is.length > 0 }, [
    ...(isOverridden(scene) ? [] : overridable),
    [succeeds && namesDamage && !isHeld, 'N17: an operation is held without cause'],
    [claimed.some((name) => isBlocked(service, name)) && hasOtherWork(scene), 'N18: a blocked worker is not the last'],
    ...failureBreaches(scene, failureOf(lock) === undefined ? failureOf(next) : undefined),
  ])
}

const isBlocked = ({ trouble, pods }: Service, name: string): boolean =>
  (trouble === 'blocked' || trouble === 'huge') && pods.some(({ node }) => node === name)

const hasOtherWork = ({ service, workers }: Scene): boolean =>
  workers.some(({ name, outdated }) => outdated && !isBlocked(service, name))

const failureOf = ({ outcome, freeze }: OperationLock): string | undefined =>
  outcome?.phase === 'Failed' ? outcome.message : freeze?.message

function failureBreaches(scene: Scene, message: string | undefined): Breach[] {
  const { service } = scene
  if (message === undefined || service.trouble === undefined) return []
  const words = ['default/web', ...(service.trouble === 'refused' ? [REFUSAL] : [])]
  const blocked = isBlocked(service, service.home)
  return [
    [isShort(service) && !words.every((word) => message.includes(word)), `${ruleOf(service)}: no cause in: ${message}`],
    [blocked && !message.includes(service.home), `N18: the blocked worker is not named in: ${message}`],
    [blocked && hasOtherWork(scene), 'N18: a blocked worker keeps others from being done'],
  ]
}

function release(scene: Scene): Effect {
  const { service, lock, operation } = scene
  const owed = Math.max(service.isRevised || service.inTurnover ? 0 : (service.before ?? 0), service.damage ?? 0)
  const isCleared = lock.outcome?.phase === 'Succeeded' && isOverridden(scene)
  const damage = !isCleared && isBelow(service, owed) ? owed : undefined
  const isReported = operation.status?.message?.includes(`Without a Ready pod: ${service.kind} default/web`)
  return effect(
    {
      ...service,
      damage,
      before: undefined,
      isRevised: false,
      inTurnover: false,
      hadGap: false,
      drains: [],
      restarted: false,
    },
    [[service.hadGap && service.kind !== 'DaemonSet' && !isReported, 'N15: the result does not report the gap']],
  )
}
