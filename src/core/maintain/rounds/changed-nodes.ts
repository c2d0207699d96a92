/** Judges a cluster that a round has finished, while the round waits or works elsewhere. */

import type { Node } from '../../../api/builtin/node.ts'
import { isFinished, type TrimmedPod } from '../../../api/builtin/pod.ts'
import { hasReadyCondition } from '../../../api/node-facts.ts'
import { fnv1a32 } from '../../../base/fnv.ts'
import { someOf } from '../../../base/some-of.ts'
import { isRunningJob } from '../../drain/last-attempts.ts'
import { controllerKey, podName } from '../../drain/pod.ts'
import { failureOf, isStarting, isUnready } from '../../nodes/availability/pod-health.ts'
import { isBeingRemoved } from '../../nodes/state/in-service.ts'
import { named } from '../../nodes/state/problem.ts'
import { isSameCommand } from '../command-digest.ts'
import { isSuspectOfRun } from '../node-changes.ts'
import { receiptFor } from '../receipts.ts'
import type { RoundMark } from './round-mark.ts'

/** What is kept of a pod that belongs to a workload. A large cluster has too many pods to keep more. */
export interface PodSummary {
  readonly controller: number
  readonly node: string
  readonly isReady: boolean
  /** Its name and cause, if it fails or has been unready for longer than a start takes. */
  readonly failure: string | undefined
}

export function summarizePod(pod: TrimmedPod, now: number): PodSummary | undefined {
  if (!controllerKey(pod) || isFinished(pod) || isRunningJob(pod)) return undefined
  const isReady = !isUnready(pod, now)
  const cause = isReady ? undefined : (failureOf(pod, now) ?? (isStarting(pod, now) ? undefined : 'not Ready'))
  const node = pod.spec?.nodeName ?? ''
  return {
    controller: fnv1a32(controllerKey(pod)),
    node,
    isReady,
    failure: cause && `${podName(pod)} (${cause}) on ${node}`,
  }
}

/** A mark has to stay small, so a larger cluster is judged by a sample of its workloads. */
const MAX_STEADY = 3_000

export function steadyControllers(pods: readonly PodSummary[]): number[] {
  const unsteady = new Set(pods.flatMap(({ controller, isReady }) => (isReady ? [] : controller)))
  return [...new Set(pods.map(({ controller }) => controller)).difference(unsteady)].slice(0, MAX_STEADY)
}

/**
 * Returns what is wrong with the nodes that the round has changed. A new revision of a workload has a new controller, and
 * so holds nothing. Nor does a workload that also fails on a node without the change.
 */
export function problemOfChangedNodes(
  change: string,
  mark: RoundMark,
  nodes: readonly Node[],
  pods: readonly PodSummary[],
): string | undefined {
  const overwritten = nodes.filter((node) => {
    const { digest, round, time = '', outcome } = receiptFor(node, change) ?? {}
    return (
      round === mark.number && outcome === 'Succeeded' && !isSameCommand(digest, mark.digest) && time > mark.startedAt
    )
  })
  if (overwritten.length > 0)
    return `${named(overwritten.map(({ metadata }) => metadata))} got another command after this one`
  const changed = nodes.filter((node) => {
    const { digest, round, outcome } = receiptFor(node, change) ?? {}
    const isOfRound = round === mark.number || (mark.isCarriedOver && isSameCommand(digest, mark.digest))
    const hasIt = outcome === 'Succeeded' || outcome === 'Assumed' || isSuspectOfRun(node)
    return isOfRound && hasIt && !mark.skipped?.includes(node.metadata.name) && !isBeingRemoved(node.spec)
  })
  const suspects = changed.filter(isSuspectOfRun).map(({ metadata }) => metadata)
  if (suspects.length > 0) return `the change has probably broken ${named(suspects)}`
  const down = changed.filter((node) => !hasReadyCondition(node)).map(({ metadata }) => metadata)
  if (down.length > 0) return `${named(down)} went down after the change`
  const names = new Set(changed.map(({ metadata }) => metadata.name))
  const steady = new Set(mark.steady)
  const failing = pods.filter(({ controller, failure }) => failure !== undefined && steady.has(controller))
  const victims = [...Map.groupBy(failing, ({ controller }) => controller).values()]
    .filter((same) => same.every(({ node }) => names.has(node)))
    .flatMap((same) => same.flatMap(({ failure }) => failure ?? []))
  return victims.length === 0 ? undefined : `pods fail on changed nodes: ${someOf(victims)}`
}
