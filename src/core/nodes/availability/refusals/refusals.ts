/** Predicts why the API server would refuse to create a workload's pods. */

import type { Service } from '../../../../api/builtin/core.ts'
import type { Pod, TrimmedPod } from '../../../../api/builtin/pod.ts'
import { quantityOf } from '../../../../api/quantity.ts'
import type { KubeObject } from '../../../../api/resource.ts'
import { DEFAULT_REBOOT_SETTINGS } from '../../../../api/v1alpha1/provider-settings.ts'
import { isRecord } from '../../../../base/is-record.ts'
import { memoize } from '../../../../base/memoize.ts'
import { describeViolations, standardsOf } from '../../../../base/pod-security/standards.ts'
import { isGroupWorker } from '../../../drain/pod-groups.ts'
import type { SchedulingFacts } from '../../../placement/model.ts'
import { hooksOf } from '../../state/hooks.ts'
import { momentOf, type RunFacts } from '../../state/run-facts.ts'
import { createdAt } from '../pod-health.ts'
import { type PodWebhook, podWebhooks, selectsByLabel, selectsPod } from '../webhooks.ts'
import {
  isEndpoint,
  isLive,
  isNewRevision,
  podsOfService,
  REVISION_HASH,
  type Workload,
  workloadRecords,
  workloadsBehind,
} from '../workloads.ts'
import { quotaRefusal } from './quotas.ts'
import { templateRefusal } from './template-refusals.ts'

/** Returns the API server's reason for not creating the workload's pods, if a condition or an Event reports one. */
export function creationRefusal({ observed }: RunFacts, { uid, object }: Workload): string | undefined {
  const failure = object?.status?.conditions?.find(({ type, status }) => type === 'ReplicaFailure' && status === 'True')
  const event = observed.scheduling?.failedCreations?.findLast(({ involvedObject }) => involvedObject.uid === uid)
  return (failure ?? event)?.message
}

/** Every pass asks about every workload, and few of them have changed since the last. */
const livePodsOf = memoize((pods: readonly TrimmedPod[]) => {
  const live = pods.filter(isLive)
  const newest = live.reduce<TrimmedPod | undefined>(
    (best, one) => (best && createdAt(best) >= createdAt(one) ? best : one),
    undefined,
  )
  return { leaders: live.filter((pod) => !isGroupWorker(pod)).length, newest }
})

/**
 * Returns why an evicted pod of the workload would not be recreated, or undefined if no reason is known. Objects that
 * Kobe cannot read are assumed to allow the pod.
 */
export function lastingRefusal(facts: RunFacts, workload: Workload): string | undefined {
  const { scheduling } = facts.observed
  const { leaders, newest: pod } = livePodsOf(workload.pods)
  const refusal = leaders < workload.wanted ? creationRefusal(facts, workload) : undefined
  if (refusal !== undefined && !isQuotaJustFull(refusal)) return refusal
  // The newest pod is the model for the replacement, unless its StatefulSet has yet to update it to the current revision.
  if (scheduling === undefined || pod === undefined) return undefined
  const gate = gateRefusal(facts, ({ webhook }) => selectsPod(scheduling, webhook, pod.metadata))
  const hasOwnRevision = workload.kind === 'StatefulSet' && !isGroupWorker(pod)
  if (hasOwnRevision && isNewRevision(pod.metadata.labels?.[REVISION_HASH], workload.revision)) return gate
  return (
    gate ??
    accountRefusal(scheduling, pod) ??
    securityRefusal(scheduling, pod) ??
    quotaRefusal(scheduling, pod) ??
    templateRefusal(scheduling, workload)
  )
}

/**
 * Returns the admission webhooks that reject new pods because they are down. A webhook that the running batch is moving
 * is left out, because it comes back with that batch.
 */
const closedGates = memoize((facts: RunFacts): PodWebhook[] => {
  const { scheduling } = facts.observed
  if (scheduling?.namespaces === undefined) return []
  const isMoving = ({ uid }: Workload): boolean => {
    const record = facts.batch && workloadRecords(facts.lock).get(uid)
    return record !== undefined && !record.recovered
  }
  const isUp = (service: Service): boolean =>
    podsOfService(facts, service).some(isEndpoint) || workloadsBehind(facts, service).some(isMoving)
  return podWebhooks(scheduling).filter(({ isGate, service }) => isGate && !(service && isUp(service)))
})

function gateRefusal(facts: RunFacts, applies: (gate: PodWebhook) => boolean): string | undefined {
  const gate = closedGates(facts).find(applies)
  return (
    gate &&
    `the webhook ${gate.webhook.name} has no Ready pod behind the Service ${gate.serviceName}: repair or remove it`
  )
}

/**
 * Returns why a webhook would reject the pods of the operation's own hook or reboot Jobs. Without this check, the
 * operation would find that out only after a drain.
 */
export function ownPodsRefusal(facts: RunFacts): string | undefined {
  const { scheduling } = facts.observed
  const { type, reboot = DEFAULT_REBOOT_SETTINGS } = facts.spec.provider
  const jobs = [...hooksOf(facts), ...(type === 'reboot' ? [reboot] : [])]
  return (
    scheduling &&
    gateRefusal(
      facts,
      ({ webhook }) =>
        !selectsByLabel(webhook) && jobs.some(({ namespace }) => selectsPod(scheduling, webhook, { namespace })),
    )
  )
}

const namesOf = memoize(
  (accounts: readonly KubeObject[]) =>
    new Set(accounts.map(({ metadata }) => `${metadata.namespace}/${metadata.name}`)),
)

/** Returns a message if the pod's ServiceAccount does not exist. `default` is not checked, because Kubernetes recreates it. */
function accountRefusal({ serviceAccounts }: SchedulingFacts, { metadata, spec }: TrimmedPod): string | undefined {
  const { serviceAccountName = 'default' } = spec ?? {}
  const name = `${metadata.namespace}/${serviceAccountName}`
  if (serviceAccountName === 'default' || serviceAccounts === undefined || namesOf(serviceAccounts).has(name))
    return undefined
  return `the ServiceAccount ${name} does not exist: create it`
}

function securityRefusal(scheduling: SchedulingFacts, pod: TrimmedPod): string | undefined {
  const namespace = scheduling.namespaces && byName(scheduling.namespaces).get(pod.metadata.namespace ?? '')
  return (namespace && violationsIn(namespace)(pod)) || undefined
}

const byName = memoize((all: readonly KubeObject[]) => new Map(all.map((one) => [one.metadata.name, one])))

const violationsIn = memoize((namespace: KubeObject) =>
  memoize((pod: TrimmedPod) => violationsOf(namespace, pod) ?? ''),
)

function violationsOf({ metadata }: KubeObject, pod: TrimmedPod): string | undefined {
  const { name, labels, managedFields = [] } = metadata
  // The API server may exempt a pod from Pod Security admission. Kobe can see that only if the pod was created after
  // the namespace last changed, and so was admitted under its present labels.
  const wasAdmitted =
    managedFields.length > 0 &&
    managedFields.every((entry) => isRecord(entry) && momentOf(String(entry['time']), 0) < createdAt(pod))
  const violations = wasAdmitted ? undefined : describeViolations(pod as Pod, standardsOf(labels).enforce)
  return violations && `namespace ${name} enforces ${violations}: change the pod template or the level`
}

/**
 * Returns true if the message says that a quota is full but not overdrawn, so that an eviction frees what the
 * replacement needs. The numbers are parsed from the message.
 */
function isQuotaJustFull(refusal: string): boolean {
  const [, ...lists] = /exceeded quota: .* used: (\S+), limited: (\S+)/.exec(refusal) ?? []
  const [used, limited] = lists.map((list) => list.split(',').map((entry) => quantityOf(entry.split('=')[1])))
  return used?.every((amount, index) => amount <= (limited?.[index] ?? 0)) === true
}
