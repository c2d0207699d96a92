/** The admission rules of a generated cluster. Each has the objects from which Kobe could learn of it, and is enforced here. */

import { NAMESPACES, RESOURCE_QUOTAS } from '../../../src/api/builtin/core.ts'
import { MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS } from '../../../src/api/builtin/extensions.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { type FakeApiServer, isReady, podsOfApp, type Stored } from './api-server.ts'
import type { App } from './scenario.ts'

const namespace = 'default'
/** What makes a pod fall under each rule. */
export const REFUSED_SPECS: Readonly<Record<NonNullable<App['refusedBy']>, object>> = {
  quota: { priorityClassName: 'metered' },
  security: { hostPID: true },
  account: { serviceAccountName: 'deleted' },
  webhook: {},
}

function renderWebhook(name: string, failurePolicy: string, apps?: readonly string[]): object {
  const rules = [{ operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] }]
  const clientConfig = { service: { namespace, name } }
  const objectSelector = apps && { matchExpressions: [{ key: 'app', operator: 'In', values: apps }] }
  return {
    metadata: { name },
    webhooks: [{ name: `${name}.example.com`, failurePolicy, rules, clientConfig, objectSelector }],
  }
}

export function installAdmission(api: FakeApiServer, apps: readonly App[]): void {
  for (const app of apps) {
    const meshed = apps.filter(({ injectedBy }) => injectedBy === app.name).map(({ name }) => name)
    if (meshed.length > 0) api.create(MUTATING_WEBHOOKS, renderWebhook(app.name, 'Ignore', meshed))
    if (app.isWebhook) api.create(VALIDATING_WEBHOOKS, renderWebhook(app.name, 'Fail'))
    installRefusal(api, app)
  }
}

function installRefusal(api: FakeApiServer, { name, refusedBy }: App): void {
  const labels = { 'pod-security.kubernetes.io/enforce': 'baseline' }
  const scopeSelector = { matchExpressions: [{ scopeName: 'PriorityClass', operator: 'In', values: ['metered'] }] }
  const status = { hard: { 'requests.cpu': '4' }, used: { 'requests.cpu': '0' } }
  if (refusedBy === 'webhook') api.create(VALIDATING_WEBHOOKS, renderWebhook('stopped', 'Fail', [name]))
  if (refusedBy === 'security') api.patch(NAMESPACES, { name: namespace }, { metadata: { labels } })
  if (refusedBy === 'quota')
    api.create(RESOURCE_QUOTAS, {
      metadata: { name: 'team', namespace },
      spec: { hard: status.hard, scopeSelector },
      status,
    })
}

const isUp = (api: FakeApiServer, name: string): boolean => podsOfApp(api, name).some(isReady)

/** The name of a webhook for all pods that has no Ready pod. */
export const closedGate = (api: FakeApiServer): string | undefined =>
  api
    .all(VALIDATING_WEBHOOKS)
    .find(({ metadata, webhooks }) => !webhooks[0].objectSelector && !isUp(api, metadata.name))?.metadata.name

export function admit(api: FakeApiServer, app: App | undefined, pod: Stored): void {
  if (closedGate(api))
    throw new KubeError('ServerError', `failed calling webhook "${closedGate(api)}"`, { status: 500 })
  if (app?.refusedBy) throw new KubeError('Forbidden', `refused by ${app.refusedBy}`, { status: 403 })
  if (app?.injectedBy && isUp(api, app.injectedBy)) pod.metadata.labels.sidecar = 'true'
}
