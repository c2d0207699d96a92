/**
 * Acts on rotate triggers, the ConfigMaps that request a rotation. A trigger takes effect when it is created and each
 * time its data changes, and an annotation on it records the result. Each reconcile handles the newest pending trigger.
 * Accepting it supersedes the older pending ones, so that they do not start afterwards.
 */
import type { ConfigMap } from '../../../api/builtin/core.ts'
import { Annotation, Label } from '../../../api/v1alpha1/labels.ts'
import type { ManagedCluster } from '../../../api/v1alpha1/managed-cluster.ts'
import { NodeReason } from '../../../api/v1alpha1/node-reasons.ts'
import { canonicalJson } from '../../../base/canonical-json.ts'
import { fnv1a64 } from '../../../base/fnv.ts'
import type { Note } from '../../plan.ts'
import { isTriggerFor, triggerCluster, triggerKind } from '../state/freeze.ts'
import { note } from '../state/step.ts'
import { jsonAnnotation, renderRotation, requestedRotations } from '../targets/rotate-request.ts'
import type { RotationAction, RotationObserved, RotationStep } from './model.ts'
import { parseRotateTrigger } from './parse-trigger.ts'

const revisionOf = ({ metadata, data = {} }: ConfigMap): string => `${metadata.uid}/${fnv1a64(canonicalJson(data))}`

/** Returns the cluster's rotate triggers whose current data has not been acted on, the most recently written first. */
export const pendingTriggers = (cluster: ManagedCluster, triggers: readonly ConfigMap[]): ConfigMap[] =>
  triggers
    .filter((trigger) => triggerKind(trigger) === 'rotate' && isTriggerFor(cluster, trigger))
    .filter((trigger) => jsonAnnotation(trigger, Annotation.triggerStatus)['revision'] !== revisionOf(trigger))
    .sort((a, b) => Number(b.metadata.resourceVersion) - Number(a.metadata.resourceVersion))

export function planTriggers(observed: RotationObserved, now: number): RotationStep {
  const [trigger, ...older] = observed.triggers
  if (trigger === undefined) return { actions: [], notes: [] }
  const started = startedBy(observed, trigger)
  if (started !== undefined) return { actions: [record(trigger, 'Accepted', { operation: started })], notes: [] }
  const parsed = parseRotateTrigger(trigger)
  if ('error' in parsed) return refuse(trigger, parsed.error)
  if (observed.triggerCheck === undefined) return { actions: [], notes: [] }
  const { groups, refusal } = observed.triggerCheck
  if (refusal?.temporary)
    return { actions: [], notes: [about(trigger, NodeReason.TriggerWaiting, `waits: ${refusal.message}`)] }
  if (refusal !== undefined) return refuse(trigger, refusal.message)
  const { name, uid, resourceVersion } = trigger.metadata
  const metadata = {
    name: `rotate-${fnv1a64(`${resourceVersion}/${uid}`).slice(0, 12)}`,
    annotations: { [Annotation.requestedBy]: `configmap/${name}` },
  }
  const operation = renderRotation(observed.cluster, metadata, parsed.request, {
    at: now,
    groups,
    trigger: revisionOf(trigger),
  })
  return {
    actions: [
      ...older.map((one) => record(one, 'Superseded', { message: `trigger ${name} is newer` })),
      { kind: 'CreateOperation', operation },
      record(trigger, 'Accepted', { operation: metadata.name }),
    ],
    notes: [about(trigger, NodeReason.TriggerAccepted, `started operation ${metadata.name}`, 'Info')],
  }
}

/**
 * Returns the name of the operation that the trigger's current data has already started, if any. The trigger's own
 * annotation cannot tell, because it may be missing after a crash, or after `kubectl replace`, which drops annotations.
 */
function startedBy({ operations }: RotationObserved, trigger: ConfigMap): string | undefined {
  const latest = requestedRotations(operations).find(({ request }) =>
    request.trigger?.startsWith(`${trigger.metadata.uid}/`),
  )
  return latest?.request.trigger === revisionOf(trigger) ? latest.operation.metadata.name : undefined
}

const record = (
  trigger: ConfigMap,
  result: 'Accepted' | 'Refused' | 'Superseded',
  details: { readonly operation: string } | { readonly message: string },
): RotationAction => ({
  kind: 'RecordTrigger',
  trigger,
  status: JSON.stringify({ result, ...details, revision: revisionOf(trigger) }),
})

function refuse(trigger: ConfigMap, why: string): RotationStep {
  const message = why.slice(0, 900)
  return {
    actions: [record(trigger, 'Refused', { message })],
    notes: [about(trigger, NodeReason.TriggerRefused, `is refused: ${message}`)],
  }
}

function about(
  { metadata: { name } }: ConfigMap,
  reason: NodeReason,
  text: string,
  level: Note['level'] = 'Warning',
): Note {
  return note(reason, `trigger ${name} ${text}`, level, { kind: 'ConfigMap', name })
}

/** Returns a note that explains why no cluster will act on the trigger, or nothing if one will. */
export function ignoredTrigger(trigger: ConfigMap, clusters: readonly ManagedCluster[]): Note[] {
  const ignored = (why: string) => [about(trigger, NodeReason.TriggerIgnored, `is ignored: ${why}`)]
  const kind = triggerKind(trigger)
  if (kind !== 'rotate' && kind !== 'freeze')
    return ignored(`label ${Label.trigger} must be rotate or freeze, not "${kind}"`)
  const name = triggerCluster(trigger)
  if (name === undefined) return ignored('it has no key clusterName')
  if (clusters.some((cluster) => isTriggerFor(cluster, trigger))) return []
  return ignored(`it is for cluster ${name.slice(0, 253)}, which this operator does not manage`)
}
