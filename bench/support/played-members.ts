/** Plays the kubelet, the load balancer and the API servers of k3s members, each with the member's own CA. */
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:https'
import { PODS, SECRETS, SERVICES } from '../../src/api/core-resources.ts'
import type { KubeObject, ResourceType } from '../../src/api/resource.ts'
import { Label } from '../../src/api/v1alpha1/labels.ts'
import { secretValue } from '../../src/backends/k3s/credentials.ts'
import { API_PORT, serverHost } from '../../src/backends/k3s/render/input.ts'
import { issueServingCertificate } from '../../src/control-plane/index.ts'
import type { KubeClient } from '../../src/kube/client.ts'
import { createInformer } from '../../src/kube/informer.ts'
import { refOf } from '../../src/kube/request-path.ts'

/** Returns the function that stops it. */
export async function playMembers(client: KubeClient, namespace: string): Promise<() => void> {
  const stop = new AbortController()
  // The port is fixed, so the address is what keeps two runs apart.
  const ip = `127.${randomInt(1, 255)}.${randomInt(255)}.1`
  const server = createServer((_request, response) => {
    response.setHeader('content-type', 'application/json')
    response.end(JSON.stringify({ metadata: { name: 'kube-system', uid: 'played' } }))
  })
  await once(server.listen({ host: ip, port: API_PORT, signal: stop.signal }), 'listening')

  async function setStatusOfNew(type: ResourceType, statusOf: (object: KubeObject) => Promise<object>): Promise<void> {
    const informer = createInformer(client, type, { namespace })
    informer.on(({ type: event, object }) => {
      if (event !== 'ADDED') return
      statusOf(object)
        .then((status) =>
          client.patch(type, refOf(object), { type: 'merge', body: { status } }, { subresource: 'status' }),
        )
        .catch(console.error)
    })
    await informer.start(stop.signal)
  }

  await setStatusOfNew(PODS, async () => ({ phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] }))
  await setStatusOfNew(SERVICES, async ({ metadata }) => {
    const name = metadata.labels![Label.cluster]!
    const secret = await client.get(SECRETS, { namespace, name: `${name}-authorities` })
    const authority = { caCert: secretValue(secret, 'server-ca.crt'), caKey: secretValue(secret, 'server-ca.key') }
    const host = serverHost({ name, namespace })
    server.addContext(host, await issueServingCertificate({ ...authority, hosts: [host] }))
    return { loadBalancer: { ingress: [{ ip }] } }
  })
  return () => stop.abort()
}
