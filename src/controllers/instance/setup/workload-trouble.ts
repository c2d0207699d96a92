/** Why the pods of a workload do not come up, as a clause for the message of a gate or a bootstrap. */

import { EVENTS } from '../../../api/builtin/core.ts'
import { type ContainerStatus, PODS, type Pod } from '../../../api/builtin/pod.ts'
import type { LabelSelector } from '../../../api/label-selector.ts'
import type { KubeObject } from '../../../api/resource.ts'
import { lastLogLine } from '../../../core/instance/last-log-line.ts'
import type { KubeClient } from '../../../kube/client/client.ts'

interface Workload extends KubeObject {
  readonly spec?: { readonly selector?: LabelSelector }
}

const PODS_INSPECTED = 20
const MAX_MESSAGE_LENGTH = 300
const NORMAL_WAITS: ReadonlySet<string> = new Set(['ContainerCreating', 'PodInitializing'])

export const because = (message: string, cause: string | undefined): string =>
  cause ? `${message}: ${cause.slice(0, MAX_MESSAGE_LENGTH)}` : message

/** Undefined when nothing is known to be wrong. */
export async function workloadTrouble(client: KubeClient, { metadata, spec }: Workload): Promise<string | undefined> {
  const labels = spec?.selector?.matchLabels
  if (labels === undefined) return undefined
  const { namespace = '', uid } = metadata
  const labelSelector = Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .join(',')
  const { items: pods } = await client.list(PODS, { namespace, labelSelector, limit: PODS_INSPECTED })
  const troubled = pods.find(podTrouble)
  if (troubled !== undefined) return because(`pod ${troubled.metadata.name}`, podTrouble(troubled))
  // A pod that admission rejects, a volume that does not mount and a probe that fails show only in Events.
  const subject = pods.length === 0 ? uid : pods.find((pod) => !isReady(pod))?.metadata.uid
  if (subject === undefined) return undefined
  const { items: events } = await client.list(EVENTS, {
    namespace,
    fieldSelector: `involvedObject.uid=${subject},type=Warning`,
  })
  return events.findLast(({ reason }) => reason !== 'FailedScheduling')?.message
}

const isReady = ({ status }: Pod): boolean => status?.containerStatuses?.every(({ ready }) => ready) ?? false

export function podTrouble({ status = {} }: Pod): string | undefined {
  const scheduled = status.conditions?.find(({ type }) => type === 'PodScheduled')
  if (scheduled?.status === 'False') return scheduled.message
  const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])]
  return (
    status.message ??
    containers
      .filter(({ ready }) => !ready)
      .map(containerTrouble)
      .find(Boolean)
  )
}

function containerTrouble({ name, state, lastState }: ContainerStatus): string | undefined {
  const exit = state?.terminated ?? lastState?.terminated
  if (exit !== undefined && exit.exitCode !== 0) {
    return because(`container ${name} exited with code ${exit.exitCode} (${exit.reason})`, lastLogLine(exit.message))
  }
  const { reason, message } = state?.waiting ?? {}
  return reason === undefined || NORMAL_WAITS.has(reason) ? undefined : because(reason, message)
}
