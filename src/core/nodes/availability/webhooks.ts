/** Admission webhooks that see pods. */
import type { Service } from '../../../api/builtin/core.ts'
import type { WebhookConfiguration } from '../../../api/builtin/extensions.ts'
import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { selectorMatches } from '../../../api/label-selector.ts'
import { memoize } from '../../../base/memoize.ts'
import type { SchedulingFacts } from '../../placement/model.ts'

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
