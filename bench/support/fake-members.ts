/** Stands in for the kubelet, the endpoints and the API servers of k3s members, each with the member's own CA. */

import { once } from 'node:events'
import { createServer } from 'node:https'
import { SECRETS, SERVICES } from '../../src/api/builtin/core.ts'
import { ENDPOINT_SLICES } from '../../src/api/builtin/networking.ts'
import { PODS } from '../../src/api/builtin/pod.ts'
import { type KubeObject, ownerReference, type ResourceType } from '../../src/api/resource.ts'
import { Label } from '../../src/api/v1alpha1/labels.ts'
import { API_PORT, serverHost } from '../../src/backends/k3s/render/input.ts'
import { secretValue } from '../../src/backends/parts/pods/member.ts'
import { issueServingCertificate } from '../../src/embedded-kubernetes/control-plane/index.ts'
import { createInformer } from '../../src/kube/cache/informer.ts'
import type { KubeClient } from '../../src/kube/client/client.ts'
import { refOf } from '../../src/kube/client/request-path.ts'

/** Listens on `ip`, an address of this machine. Returns the function that stops it. */
export async function startFakeMembers(client: KubeClient, namespace: string, ip: string): Promise<() => void> {
  const stop = new AbortController()
  const server = createServer((_request, response) => {
    response.setHeader('content-type', 'application/json')
    response.end(JSON.stringify({ metadata: { name: 'kube-system', uid: 'fake' } }))
  })
  await once(server.listen({ host: ip, port: API_PORT, signal: stop.signal }), 'listening')

  async function onNew<T extends KubeObject>(
    type: ResourceType<T>,
    play: (object: T) => Promise<unknown>,
  ): Promise<void> {
    const informer = createInformer(client, type, { namespace })
    informer.on(({ type: event, object }) => {
      if (event === 'ADDED') play(object).catch(console.error)
    })
    await informer.start(stop.signal)
  }

  const body = { status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] } }
  await onNew(PODS, (pod) => client.patch(PODS, refOf(pod), { type: 'merge', body }, { subresource: 'status' }))
  await onNew(SERVICES, async ({ metadata, spec }) => {
    const name = metadata.labels![Label.cluster]!
    const secret = await client.get(SECRETS, { namespace, name: `${name}-authorities` })
    const authority = { caCert: secretValue(secret, 'server-ca.crt'), caKey: secretValue(secret, 'server-ca.key') }
    const host = serverHost({ name, namespace })
    server.addContext(host, await issueServingCertificate({ ...authority, hosts: [host] }))
    const labels = { 'kubernetes.io/service-name': metadata.name }
    const slice = {
      metadata: { name, namespace, labels, ownerReferences: [ownerReference(SERVICES, metadata)] },
      addressType: 'IPv4',
      endpoints: [{ addresses: [ip] }],
      ports: [{ name: spec?.ports?.[0]?.name, port: API_PORT }],
    }
    await client.create<KubeObject>(ENDPOINT_SLICES, slice)
  })
  return () => stop.abort()
}
