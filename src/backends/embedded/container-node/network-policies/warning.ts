/** Finds out whether a job has installed its own engine for NetworkPolicies, and warns kubectl while nothing enforces them. */

import { once } from 'node:events'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'
import type { Pod } from '../../../../api/builtin/pod.ts'
import { isRecord } from '../../../../base/is-record.ts'
import type { ManagerDeps } from '../../../../embedded-kubernetes/workload-controllers/engine/deps.ts'
import type { KubeClient } from '../../../../kube/client/client.ts'
import { type Cluster, OWN_SERVICE } from '../cluster.ts'

/**
 * Follows the pods that can be a policy engine, whatever their image is called: they run in a node's network, may change
 * its packet filter, and may watch NetworkPolicies.
 */
export class PolicyEngines {
  /** The first engine that has run at any time, as `namespace/name`. */
  first: string | undefined
  /** Whether each running pod that can filter packets may also watch NetworkPolicies, by its UID. */
  readonly #candidates = new Map<string, boolean>()

  follow({ client, caches, log }: ManagerDeps): void {
    caches.pods.on(({ type, object: pod }) => {
      const { uid } = pod.metadata
      if (type === 'DELETED' || !canFilterPackets(pod)) this.#candidates.delete(uid)
      else if (!this.#candidates.has(uid))
        this.#examine(client, pod).catch((err: unknown) => log.error({ err }, 'cannot read the rights of a pod'))
    })
  }

  get isRunning(): boolean {
    return [...this.#candidates.values()].includes(true)
  }

  async #examine(client: KubeClient, pod: Pod): Promise<void> {
    const { uid } = pod.metadata
    this.#candidates.set(uid, false)
    if (!(await mayWatchPolicies(client, pod))) return
    this.first ??= `${pod.metadata.namespace}/${pod.metadata.name}`
    if (this.#candidates.has(uid)) this.#candidates.set(uid, true)
  }
}

const canFilterPackets = ({ spec, status }: Pod): boolean =>
  status?.phase === 'Running' &&
  spec.hostNetwork === true &&
  spec.containers.some(
    ({ securityContext }) => securityContext?.privileged || securityContext?.capabilities?.add?.includes('NET_ADMIN'),
  )

async function mayWatchPolicies(client: KubeClient, { metadata: { namespace }, spec }: Pod): Promise<boolean> {
  const review = await client.raw('POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SubjectAccessReview',
    spec: {
      user: `system:serviceaccount:${namespace}:${spec.serviceAccountName ?? 'default'}`,
      groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, 'system:authenticated'],
      resourceAttributes: { group: 'networking.k8s.io', resource: 'networkpolicies', verb: 'watch' },
    },
  })
  return isRecord(review) && isRecord(review['status']) && review['status']['allowed'] === true
}

/**
 * Makes kube-apiserver send the warning, through an admission webhook on loopback that allows every write. Kobe's own
 * API server asks for the warning directly.
 */
export async function warnThroughWebhook(
  client: KubeClient,
  { pki }: Cluster,
  warning: () => string | undefined,
): Promise<void> {
  const server = createServer({ cert: pki.servingCert, key: pki.servingKey }, async (request, response) => {
    const review = await json(request).catch(() => undefined)
    const uid = isRecord(review) && isRecord(review['request']) ? review['request']['uid'] : undefined
    const answer = { uid, allowed: true, warnings: [warning() ?? []].flat() }
    response
      .writeHead(uid === undefined ? 400 : 200, { 'content-type': 'application/json' })
      .end(JSON.stringify({ apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', response: answer }))
  })
  // Idle connections stay open, because the API server does not retry a call on one that was just closing.
  server.keepAliveTimeout = 0
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const rule = { apiGroups: ['networking.k8s.io'], apiVersions: ['v1'], resources: ['networkpolicies'] }
  await client.raw('POST', '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', {
    apiVersion: 'admissionregistration.k8s.io/v1',
    kind: 'ValidatingWebhookConfiguration',
    metadata: { name: 'kobe-network-policies' },
    webhooks: [
      {
        name: 'network-policies.kobe.kunobi.ninja',
        clientConfig: { service: { ...OWN_SERVICE, port }, caBundle: btoa(pki.caCert) },
        rules: [{ ...rule, operations: ['CREATE', 'UPDATE'] }],
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        failurePolicy: 'Ignore',
        timeoutSeconds: 3,
      },
    ],
  })
}
