/** Finds the admission webhooks that are called for pods. */
import type { Service } from '../../../api/builtin/core.ts'
import type { WebhookConfiguration } from '../../../api/builtin/extensions.ts'
import type { TrimmedPod } from '../../../api/builtin/pod.ts'
import { selectorMatches } from '../../../base/label-selector.ts'
import { memoize } from '../../../base/memoize.ts'
import type { SchedulingFacts } from '../../placement/model.ts'
import { snapshotOf } from '../../placement/snapshot.ts'

type Webhook = NonNullable<WebhookConfiguration['webhooks']>[number]

export const allWebhooks = ({ webhooks = [] }: SchedulingFacts): Webhook[] =>
  webhooks.flatMap((configuration) => configuration.webhooks ?? [])

/** Returns true if the webhook is called when this resource of the core API group is created. */
export function intercepts({ rules = [] }: Webhook, resource: string): boolean {
  const has = (values: readonly string[] = [], ...wanted: string[]): boolean =>
    wanted.some((one) => values.includes(one))
  const patterns = [resource, '*/*', 'pods/*', resource.replace('pods', '*')]
  return rules.some(
    ({ operations, apiGroups, resources, scope }) =>
      scope !== 'Cluster' && has(operations, 'CREATE', '*') && has(apiGroups, '', '*') && has(resources, ...patterns),
  )
}

export interface PodWebhook {
  readonly webhook: Webhook
  /** The `namespace/name` of the webhook's Service. */
  readonly serviceName: string
  /** The webhook's Service, or undefined if it does not exist. */
  readonly service: Service | undefined
  /** Whether the API server is expected to reject the selected pods while the webhook is down. */
  readonly isGate: boolean
}

/**
 * Returns the webhooks that are called for new pods. One with a URL, or with a Service without a selector, is left out,
 * because Kobe cannot tell which pods serve it.
 */
export const podWebhooks = memoize((scheduling: SchedulingFacts): PodWebhook[] =>
  allWebhooks(scheduling).flatMap((webhook) => {
    const { namespace, name } = webhook.clientConfig.service ?? {}
    if (name === undefined || scheduling.services === undefined || !intercepts(webhook, 'pods')) return []
    const service = scheduling.services.find(
      ({ metadata }) => metadata.name === name && metadata.namespace === namespace,
    )
    if (service !== undefined && Object.keys(service.spec?.selector ?? {}).length === 0) return []
    // Kobe does not evaluate match conditions. If a webhook has some, Kobe assumes that it does not block pods, because
    // they are the usual way to exempt the webhook's own pods.
    const isGate = webhook.failurePolicy !== 'Ignore' && !webhook.matchConditions?.length
    return { webhook, service, isGate, serviceName: `${namespace}/${name}` }
  }),
)

export function selectsPod(
  scheduling: SchedulingFacts,
  { namespaceSelector = {}, objectSelector = {} }: Webhook,
  { namespace = '', labels }: Pick<TrimmedPod['metadata'], 'namespace' | 'labels'>,
): boolean {
  const own = snapshotOf(scheduling).namespaces?.get(namespace)?.metadata.labels
  return (
    selectorMatches(namespaceSelector, { 'kubernetes.io/metadata.name': namespace, ...own }) &&
    selectorMatches(objectSelector, labels)
  )
}

export const selectsByLabel = ({
  objectSelector: { matchLabels = {}, matchExpressions = [] } = {},
}: Webhook): boolean => Object.keys(matchLabels).length + matchExpressions.length > 0

/** Returns the name of a webhook behind this Service that would have to admit the pod's own replacement, if there is one. */
export const ownGatekeeper = (scheduling: SchedulingFacts, service: Service, pod: TrimmedPod): string | undefined =>
  podWebhooks(scheduling).find(
    (one) => one.service === service && one.isGate && selectsPod(scheduling, one.webhook, pod.metadata),
  )?.webhook.name
