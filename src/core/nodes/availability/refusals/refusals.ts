/** Why the API server would not create a workload's pods. */

import type { Service } from '../../../../api/builtin/core.ts'
import type { Pod, TrimmedPod } from '../../../../api/builtin/pod.ts'
import { quantityOf } from '../../../../api/quantity.ts'
import type { KubeObject } from '../../../../api/resource.ts'
import { DEFAULT_REBOOT_SETTINGS } from '../../../../api/v1alpha1/provider-settings.ts'
import { isRecord } from '../../../../base/is-record.ts'
import { memoize } from '../../../../base/memoize.ts'
import { describeViolations, standardsOf } from '../../../../base/pod-security/standards.ts'
import type { SchedulingFacts } from '../../../placement/model.ts'
import { snapshotOf } from '../../../placement/snapshot.ts'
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

/** The API server's reason for not creating the workload's pods, if it is known. */
export function creationRefusal({ observed }: RunFacts, { uid, object }: Workload): string | undefined {
  const failure = object?.status?.conditions?.find(({ type, status }) => type === 'ReplicaFailure' && status === 'True')
  const event = observed.scheduling?.failedCreations?.findLast(({ involvedObject }) => involvedObject.uid === uid)
  return (failure ?? event)?.message
}

/** Why an evicted pod of the workload would not be recreated. What Kobe cannot read counts as no reason. */
export function lastingRefusal(facts: RunFacts, workload: Workload): string | undefined {
  const { scheduling } = facts.observed
  const live = workload.pods.filter(isLive)
  const refusal = live.length < workload.wanted ? creationRefusal(facts, workload) : undefined
  if (refusal !== undefined && !isQuotaJustFull(refusal)) return refusal
  // A successor is like the newest pod, unless that pod still waits for its StatefulSet's update.
  const pod = live.reduce<TrimmedPod | undefined>(
    (newest, one) => (newest && createdAt(newest) >= createdAt(one) ? newest : one),
    undefined,
  )
  if (scheduling === undefined || pod === undefined) return undefined
  const gate = gateRefusal(facts, ({ webhook }) => selectsPod(scheduling, webhook, pod.metadata))
  if (workload.kind === 'StatefulSet' && isNewRevision(pod.metadata.labels?.[REVISION_HASH], workload.revision))
    return gate
  return (
    gate ??
    accountRefusal(scheduling, pod) ??
    securityRefusal(scheduling, pod) ??
    quotaRefusal(scheduling, pod) ??
    templateRefusal(scheduling, workload)
  )
}

/** Returns the webhooks that refuse pods because they are down. One that the running batch has taken down comes back with that batch. */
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

/** Why the pods of the operation's own Jobs would be refused. It would find that out only after a drain. */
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

/** Kubernetes recreates the account `default` by itself. */
function accountRefusal({ serviceAccounts }: SchedulingFacts, { metadata, spec }: TrimmedPod): string | undefined {
  const { serviceAccountName = 'default' } = spec ?? {}
  const name = `${metadata.namespace}/${serviceAccountName}`
  if (serviceAccountName === 'default' || serviceAccounts === undefined || namesOf(serviceAccounts).has(name))
    return undefined
  return `the ServiceAccount ${name} does not exist: create it`
}

function securityRefusal(scheduling: SchedulingFacts, pod: TrimmedPod): string | undefined {
  const namespace = snapshotOf(scheduling).namespaces?.get(pod.metadata.namespace ?? '')
  const { name, labels, managedFields = [] } = namespace?.metadata ?? {}
  // The API server may exempt a pod from the level, which shows only in its having been admitted under the present labels.
  const wasAdmitted =
    managedFields.length > 0 &&
    managedFields.every((entry) => isRecord(entry) && momentOf(String(entry['time']), 0) < createdAt(pod))
  const violations = wasAdmitted ? undefined : describeViolations(pod as Pod, standardsOf(labels).enforce)
  return violations && `namespace ${name} enforces ${violations}: change the pod template or the level`
}

/** An eviction frees what the successor needs, unless more is used than the quota allows. Only the message has the numbers. */
function isQuotaJustFull(refusal: string): boolean {
  const [, ...lists] = /exceeded quota: .* used: (\S+), limited: (\S+)/.exec(refusal) ?? []
  const [used, limited] = lists.map((list) => list.split(',').map((entry) => quantityOf(entry.split('=')[1])))
  return used?.every((amount, index) => amount <= (limited?.[index] ?? 0)) === true
}
