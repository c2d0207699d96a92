/**
 * Names the weaknesses that explain a URL's failed requests. A Service is blamed only if requests began to fail after one of its pods was
 * taken down, because every real cluster has weak Services that the URL does not depend on.
 */

import type { Service } from '../../api/builtin/core.ts'
import type { Pod } from '../../api/builtin/pod.ts'
import type { Outage } from '../../api/node-api.ts'
import { budgetName, budgetsOf } from '../drain/budgets.ts'
import { failedBefore, type ObservedDrill, podsOf, selects } from './observed.ts'

export interface LikelyCause {
  readonly reason: 'OneReplica' | 'NoBudget' | 'LooseBudget' | 'NoReadinessProbe' | 'NoStopDelay' | 'NotDrained'
  readonly message: string
  readonly fix: string
}

/** The time that kube-proxy needs to apply a change of endpoints. It writes its rules at most once a second, and writing takes time too. */
const RULE_UPDATE_SECONDS = 2
const MARGIN_SECONDS = 2
/** A new pod without a readiness probe gets its first requests within this time. */
const START_SECONDS = 5

export const ADD_BUDGET = 'add a PodDisruptionBudget with `maxUnavailable: 1`'

export const subjectOf = ({ metadata }: Service): string => `the Service ${metadata.namespace}/${metadata.name}`

/**
 * Returns the weaknesses that explain the outages of a URL. If no weakness of the URL's own Service explains them, the
 * other Services are examined. The cause may lie in a Service that the first one calls, such as a database or the
 * backend of an Ingress controller.
 */
export function likelyCauses(service: Service, outages: readonly Outage[], observed: ObservedDrill): LikelyCause[] {
  const own = causesIn(service, outages, observed)
  if (own.length > 0) return own
  const unexplained = outages.filter((outage) => !mayBeOwnFault(service, outage, observed))
  return observed.services
    .filter((other) => other !== service)
    .flatMap((other) => causesIn(other, unexplained, observed))
    .map((cause) => ({ ...cause, message: `${cause.message}, and requests failed after its pods were taken down` }))
}

/**
 * Returns true if the outage could come from taking down a pod of the URL's own Service. No other Service is blamed for
 * such an outage, because a drain evicts all pods of a node at once and the timing cannot tell them apart.
 */
function mayBeOwnFault(service: Service, outage: Outage, observed: ObservedDrill): boolean {
  // A 502, 503 or 504 from an Ingress controller shows that the controller works, and that the Service behind it does not.
  if (observed.hasHost && outage.errors.every((error) => /^HTTP 50[234]$/.test(error))) return false
  return takenDownAt(service, observed).some(
    (atMs) => !failedBefore(outage, atMs) && outage.toMs <= atMs + secondsToLeave(observed) * 1000,
  )
}

/** Returns for how many seconds an evicted pod still gets new requests. */
const secondsToLeave = ({ endpointDelayMs }: ObservedDrill): number =>
  Math.ceil(endpointDelayMs / 1000) + RULE_UPDATE_SECONDS

const isDaemon = ({ metadata }: Pod): boolean =>
  metadata.ownerReferences?.some(({ kind }) => kind === 'DaemonSet') === true

/**
 * Returns the times at which the Service's pods were taken down: at their eviction or, for pods of a DaemonSet,
 * together with their node.
 */
function takenDownAt(service: Service, observed: ObservedDrill): number[] {
  const { pods, events } = observed.record
  const nodes = podsOf(service, observed).flatMap((pod) => (isDaemon(pod) ? (pod.spec.nodeName ?? []) : []))
  return [
    ...pods.flatMap((pod) => (selects(service, pod) ? (pod.evictedAtMs ?? []) : [])),
    ...events.flatMap(({ atMs, node, pod }) => (pod === undefined && nodes.includes(node) ? atMs : [])),
  ]
}

function causesIn(service: Service, outages: readonly Outage[], observed: ObservedDrill): LikelyCause[] {
  const pods = podsOf(service, observed)
  if (pods.length === 0) return []
  const subject = subjectOf(service)
  const neededSeconds = secondsToLeave(observed)
  const delaySeconds = Math.min(...pods.map((pod) => stopDelaySeconds(pod, service)))
  const reachMs = (delaySeconds + neededSeconds + START_SECONDS) * 1000
  const outagesAfter = (atMs: number): Outage[] =>
    outages.filter((outage) => !failedBefore(outage, atMs) && outage.fromMs <= atMs + reachMs)
  if (!takenDownAt(service, observed).some((atMs) => outagesAfter(atMs).length > 0)) return []
  if (pods.some(isDaemon)) {
    const message = `${subject} has pods of a DaemonSet, which no drain evicts`
    return [{ reason: 'NotDrained', message, fix: 'run them as a Deployment' }]
  }
  // kube-proxy keeps sending to a Service's last pods while they terminate. So only requests that failed after the
  // preStop delay show that the Service had no pod left.
  const hadNoPod = emptiedAt(service, observed).some((atMs) =>
    outages.some(({ fromMs, toMs }) => fromMs <= atMs + reachMs && toMs > atMs + (delaySeconds + 1) * 1000),
  )
  const causes: (LikelyCause | false)[] = [
    pods.length === 1 && {
      reason: 'OneReplica',
      message: `${subject} has only one replica`,
      fix: 'run two or more, with a PodDisruptionBudget',
    },
    pods.length > 1 && hadNoPod && budgetCause(service, observed),
    pods.some((pod) =>
      serversOf(pod, service).some(({ readinessProbe, startupProbe }) => !(readinessProbe ?? startupProbe)),
    ) && {
      reason: 'NoReadinessProbe',
      message: `${subject} has pods with no readiness probe, which get requests before they listen`,
      fix: 'add a readinessProbe',
    },
    delaySeconds < neededSeconds && {
      reason: 'NoStopDelay',
      message: `${subject} has pods with ${delaySeconds === 0 ? 'no delay' : `a delay of only ${delaySeconds} s`} before the server stops`,
      fix: `add \`lifecycle: {preStop: {sleep: {seconds: ${neededSeconds + MARGIN_SECONDS}}}}\`, and keep terminationGracePeriodSeconds above that`,
    },
  ]
  return causes.filter((cause) => cause !== false)
}

/** Returns the times of the evictions that left the Service without a Ready pod. */
function emptiedAt(service: Service, { record }: ObservedDrill): number[] {
  const pods = record.pods.filter((pod) => selects(service, pod))
  const hasReadyPod = (atMs: number): boolean =>
    pods.some(({ readyAtMs = Infinity, evictedAtMs = Infinity }) => readyAtMs <= atMs && atMs < evictedAtMs)
  return pods.flatMap(({ evictedAtMs }) => evictedAtMs ?? []).filter((atMs) => !hasReadyPod(atMs))
}

export const budgetsOfService = (service: Service, observed: ObservedDrill): string[] => [
  ...new Set(podsOf(service, observed).flatMap((pod) => budgetsOf(pod, observed.budgets).map(budgetName))),
]

function budgetCause(service: Service, observed: ObservedDrill): LikelyCause {
  const budgets = budgetsOfService(service, observed)
  const subject = subjectOf(service)
  return budgets.length === 0
    ? {
        reason: 'NoBudget',
        message: `${subject} has no PodDisruptionBudget, so a drain evicted its last Ready pod`,
        fix: ADD_BUDGET,
      }
    : {
        reason: 'LooseBudget',
        message: `${subject} lost its last Ready pod to a drain, which the PodDisruptionBudget ${budgets.join(' and ')} allowed`,
        fix: 'let one budget select all of its pods, with `maxUnavailable: 1`',
      }
}

/** Returns the containers that declare a target port of the Service, or the first container if none does. */
function serversOf({ spec: { containers } }: Pod, service: Service): Pod['spec']['containers'] {
  const wanted = (service.spec?.ports ?? []).map(({ targetPort, port }) => targetPort ?? port)
  const servers = containers.filter(({ ports = [] }) =>
    ports.some(({ name = '', containerPort }) => wanted.includes(name) || wanted.includes(containerPort)),
  )
  return servers.length > 0 ? servers : containers.slice(0, 1)
}

/**
 * Returns how many seconds a preStop hook keeps the pod's servers running after an eviction. A hook of unknown length
 * is assumed to last for the whole grace period.
 */
function stopDelaySeconds(pod: Pod, service: Service): number {
  const hooks = serversOf(pod, service).map(({ lifecycle }) => {
    if (lifecycle?.preStop === undefined) return 0
    const { sleep, exec } = lifecycle.preStop
    return (
      sleep?.seconds ?? Number(/\bsleep (\d+)$/.exec(exec?.command?.join(' ') ?? '')?.[1] ?? Number.POSITIVE_INFINITY)
    )
  })
  return Math.min(...hooks, pod.spec.terminationGracePeriodSeconds ?? 30)
}
