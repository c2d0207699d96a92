/** Which Services select a pod, which pods serve under a controller that Kobe does not know, and which webhooks guard their own pods. */

import type { Service } from '../../../api/builtin/core.ts'
import type { WebhookConfiguration } from '../../../api/builtin/extensions.ts'
import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { labelsMatch, selectorMatches } from '../../../api/label-selector.ts'
import { controllerOf, type OwnerReference } from '../../../api/resource.ts'
import { memoize } from '../../../base/memoize.ts'
import { belongsToNode } from '../../drain/pod.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { append } from '../../placement/pod-index.ts'

const NO_SERVICES: readonly Service[] = []

/** Each Service under its namespace and one label that it requires, so that a pod is not matched against all of them. */
const byLabel = memoize((services: readonly Service[]) =>
  Map.groupBy(services, ({ metadata, spec }) => `${metadata.namespace}/${Object.entries(spec?.selector ?? {}).at(-1)}`),
)

export function servicesOf({ metadata: { namespace, labels } }: TrimmedPod, services = NO_SERVICES): Service[] {
  return Object.entries(labels ?? {})
    .flatMap((label) => byLabel(services).get(`${namespace}/${label}`) ?? [])
    .filter(({ spec }) => labelsMatch(spec?.selector, labels))
}

/** Replicas share one object for their labels, so each is matched once. */
export const podsByService = memoize(({ pods, services }: SchedulingFacts) => {
  const index = new Map<Service, TrimmedPod[]>()
  const alike = [...Map.groupBy(pods, ({ metadata }) => metadata.labels).values()].flatMap((replicas) => [
    ...Map.groupBy(replicas, ({ metadata }) => metadata.namespace).values(),
  ])
  for (const own of alike)
    for (const service of own.slice(0, 1).flatMap((pod) => servicesOf(pod, services)))
      for (const pod of own) append(index, service, pod)
  return index
})

export type OwnerKind = Pick<OwnerReference, 'apiVersion' | 'kind'>

export const kindKey = ({ apiVersion, kind }: OwnerKind): string => `${apiVersion}/${kind}`

/** Whether the pod serves, under a controller such as the operator of a database. CI runners serve nothing. */
export function servesForOtherOwner(pod: TrimmedPod, services: SchedulingFacts['services']): boolean {
  const { apiVersion = 'apps/v1', kind } = controllerOf(pod) ?? {}
  const isOther = apiVersion === 'v1' ? kind === 'ReplicationController' : !/^(apps|batch)\//.test(apiVersion)
  const restarts = (pod.spec?.restartPolicy ?? 'Always') === 'Always'
  return isOther && restarts && !belongsToNode(pod) && servicesOf(pod, services).length > 0
}

export const servingKinds = (pods: readonly TrimmedPod[], services: SchedulingFacts['services']): OwnerKind[] =>
  pods.filter((pod) => servesForOtherOwner(pod, services)).flatMap((pod) => controllerOf(pod) ?? [])

type Webhook = NonNullable<WebhookConfiguration['webhooks']>[number]

export const allWebhooks = ({ webhooks = [] }: SchedulingFacts): Webhook[] =>
  webhooks.flatMap((configuration) => configuration.webhooks ?? [])

/** Whether the webhook is called when this resource of the core group is created. */
export function intercepts({ rules = [] }: Webhook, resource: string): boolean {
  const has = (values: readonly string[] = [], ...wanted: string[]): boolean =>
    wanted.some((one) => values.includes(one))
  const patterns = [resource, '*/*', 'pods/*', resource.replace('pods', '*')]
  return rules.some(
    ({ operations, apiGroups, resources, scope }) =>
      scope !== 'Cluster' && has(operations, 'CREATE', '*') && has(apiGroups, '', '*') && has(resources, ...patterns),
  )
}

/** By `namespace/name` of their Service: the webhooks without which no pod that they select is created. */
export const gatekeepers = memoize((scheduling: SchedulingFacts) =>
  Map.groupBy(
    // Match conditions are not evaluated. They are the usual way to exempt the webhook's own pods.
    allWebhooks(scheduling).filter(
      (one) => one.failurePolicy !== 'Ignore' && !one.matchConditions?.length && intercepts(one, 'pods'),
    ),
    ({ clientConfig: { service } }) => `${service?.namespace}/${service?.name}`,
  ),
)

/** The name of a webhook behind this Service that would have to admit the pod's successor. */
export function ownGatekeeper(scheduling: SchedulingFacts, { metadata }: Service, pod: TrimmedPod): string | undefined {
  const { namespace = '', name } = metadata
  return gatekeepers(scheduling)
    .get(`${namespace}/${name}`)
    ?.find(({ namespaceSelector = {}, objectSelector = {} }) => {
      const own = scheduling.namespaces?.find((one) => one.metadata.name === namespace)
      const labels = { 'kubernetes.io/metadata.name': namespace, ...own?.metadata.labels }
      return selectorMatches(namespaceSelector, labels) && selectorMatches(objectSelector, pod.metadata.labels)
    })?.name
}
