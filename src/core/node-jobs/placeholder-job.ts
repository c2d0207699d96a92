/**
 * Renders the Job of a placeholder, which is a pod that takes as much room as another one and does nothing. It is a Job
 * because only a Job's deadline also ends a pod that has no node, so no placeholder outlives Kobe for long.
 */

import type { Job } from '../../api/builtin/batch.ts'
import type { Container, NodeConstraints, PodSpec, TrimmedPod } from '../../api/builtin/pod.ts'
import type { Draft } from '../../api/resource.ts'
import { formatTimestamp } from '../../api/timestamp.ts'
import { Label } from '../../api/v1alpha1/labels.ts'
import type { MakeRoom } from '../../api/v1alpha1/make-room.ts'
import { GROUP } from '../../api/v1alpha1/resources.ts'
import { DRAIN_LABELS } from '../drain/filters.ts'
import { controllerKey } from '../drain/pod.ts'
import { requestsOf } from '../placement/requests.ts'
import { componentLabels, jobName } from './node-pod.ts'

export const PLACEHOLDER_COMPONENT = 'placeholder'

/** How long a placeholder lasts after Kobe has created or last extended it. */
export const PLACEHOLDER_LIFE_MS = 180_000

/** The annotation with the time of creation by Kobe's clock. The API server's clock may differ, and would shift the deadline. */
export const CREATED_AT = `${GROUP}/created-at`

const NOBODY = 65_535

/** Only these resources may have a request without an equal limit. */
const OVERCOMMITTED: ReadonlySet<string> = new Set(['cpu', 'memory', 'ephemeral-storage'])

function resourcesOf(pod: TrimmedPod): NonNullable<Container['resources']> {
  const requests = [...requestsOf(pod)]
    .filter(([resource, amount]) => resource !== 'pods' && amount > 0)
    .map(([resource, amount]) => [resource, resource === 'cpu' ? `${amount}m` : `${amount}`] as const)
  return {
    requests: Object.fromEntries(requests),
    limits: Object.fromEntries(requests.filter(([resource]) => !OVERCOMMITTED.has(resource))),
  }
}

/** Returns the placeholder for a pod. It meets the Pod Security level `restricted`. */
export function renderPlaceholder(
  { namespace, image }: MakeRoom,
  pod: TrimmedPod,
  place: NodeConstraints & Pick<PodSpec, 'priorityClassName' | 'topologySpreadConstraints'>,
  now: number,
): Draft<Job> {
  const { name, uid } = pod.metadata
  const labels = {
    ...componentLabels(PLACEHOLDER_COMPONENT),
    [Label.placeholderFor]: uid,
    [Label.placeholderGroup]: controllerKey(pod),
  }
  const securityContext = {
    allowPrivilegeEscalation: false,
    readOnlyRootFilesystem: true,
    capabilities: { drop: ['ALL'] },
  }
  return {
    metadata: {
      namespace,
      name: jobName('room', name, uid),
      labels,
      annotations: { [CREATED_AT]: formatTimestamp(now) },
    },
    spec: {
      activeDeadlineSeconds: PLACEHOLDER_LIFE_MS / 1000,
      ttlSecondsAfterFinished: 0,
      template: {
        // With the drain label, no operation counts a placeholder as a pod that has to move.
        metadata: { labels: { ...labels, [DRAIN_LABELS[0]]: 'skip' } },
        spec: {
          ...place,
          restartPolicy: 'Never',
          terminationGracePeriodSeconds: 0,
          automountServiceAccountToken: false,
          enableServiceLinks: false,
          securityContext: { runAsNonRoot: true, runAsUser: NOBODY, seccompProfile: { type: 'RuntimeDefault' } },
          containers: [{ name: PLACEHOLDER_COMPONENT, image, resources: resourcesOf(pod), securityContext }],
        },
      },
    },
  }
}
