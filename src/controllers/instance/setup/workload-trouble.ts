/** Finds out why the pods of a workload do not start, for the message of a readiness gate or a bootstrap. */

import { EVENTS } from '../../../api/builtin/core.ts'
import { PODS, type Pod } from '../../../api/builtin/pod.ts'
import { causesOf, isFailure, type PodCause } from '../../../api/pod-causes.ts'
import type { KubeObject } from '../../../api/resource.ts'
import type { LabelSelector } from '../../../base/label-selector.ts'
import { lastLogLine } from '../../../core/instance/last-log-line.ts'
import type { KubeClient } from '../../../kube/client/client.ts'

export interface Trouble {
  readonly pod?: string | undefined
  /** A code such as `ImagePullBackOff`. Absent, like `message`, if nothing is known to be wrong. */
  readonly reason?: string | undefined
  readonly message?: string | undefined
}

interface Workload extends KubeObject {
  readonly spec?: { readonly selector?: LabelSelector }
}

const PODS_INSPECTED = 20
const EVENTS_INSPECTED = 50
const MAX_MESSAGE_LENGTH = 300
export const because = (message: string, cause: string | undefined): string =>
  cause ? `${message}: ${cause.slice(0, MAX_MESSAGE_LENGTH)}` : message

/** Returns a short text that says why a workload's pods are not ready, or undefined if no cause is known. */
export async function workloadTrouble(client: KubeClient, workload: Workload): Promise<string | undefined> {
  const { pod, message } = await findTrouble(client, workload)
  return pod && message ? because(`pod ${pod}`, message) : message
}

export async function findTrouble(client: KubeClient, { metadata, spec }: Workload): Promise<Trouble> {
  const labels = spec?.selector?.matchLabels
  if (labels === undefined) return {}
  const { namespace = '' } = metadata
  const labelSelector = Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .join(',')
  const { items: pods } = await client.list(PODS, { namespace, labelSelector, limit: PODS_INSPECTED })
  if (pods.length === 0) return await lastWarning(client, metadata)
  const pod = pods.find(podTrouble) ?? pods.find((one) => !isReady(one))
  return pod === undefined ? {} : await findPodTrouble(client, pod)
}

export async function findPodTrouble(client: KubeClient, pod: Pod): Promise<Trouble> {
  const message = podTrouble(pod)?.slice(0, MAX_MESSAGE_LENGTH)
  const trouble = message === undefined ? await lastWarning(client, pod.metadata) : { reason: reasonOf(pod), message }
  return { pod: pod.metadata.name, ...trouble }
}

/**
 * Returns an object's last Warning Event other than FailedScheduling. A pod that admission rejects, a volume that does
 * not mount and a probe that fails show only in Events.
 */
async function lastWarning(client: KubeClient, { namespace = '', uid }: KubeObject['metadata']): Promise<Trouble> {
  const fieldSelector = `involvedObject.uid=${uid},type=Warning`
  const { items } = await client.list(EVENTS, { namespace, fieldSelector, limit: EVENTS_INSPECTED })
  const { reason, message } = items.findLast((event) => event.reason !== 'FailedScheduling') ?? {}
  return { reason, message: message?.slice(0, MAX_MESSAGE_LENGTH) }
}

const causeOf = (pod: Pod): PodCause | undefined => causesOf(pod).find((one) => !one.container || isFailure(one))

function reasonOf(pod: Pod): string {
  const cause = causeOf(pod)
  return cause?.reason ?? (cause?.kind === 'Unschedulable' ? cause.kind : 'Error')
}

const isReady = ({ status }: Pod): boolean => status?.containerStatuses?.every(({ ready }) => ready) ?? false

export function podTrouble(pod: Pod): string | undefined {
  const { container, exit, reason = '', message } = causeOf(pod) ?? {}
  if (container === undefined) return message
  if (!exit?.exitCode) return because(reason, message)
  return because(
    `container ${container.name} exited with code ${exit.exitCode} (${exit.reason})`,
    lastLogLine(exit.message),
  )
}
