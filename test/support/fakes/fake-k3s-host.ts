/**
 * A host for k3s members that needs no nodes: the embedded API server, posing as a real one. The test stands in for the kubelet and the
 * members' API servers.
 */
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { createServer as createHttpServer, type ServerResponse } from 'node:http'
import { createServer, request, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import { createServer as createTcpServer } from 'node:net'
import { stringify } from 'yaml'
import { STATEFUL_SETS } from '../../../src/api/builtin/apps.ts'
import { SECRETS, SERVICES } from '../../../src/api/builtin/core.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { ownerReference } from '../../../src/api/resource.ts'
import { secretValue } from '../../../src/backends/parts/pods/member.ts'
import { issueServingCertificate } from '../../../src/embedded-kubernetes/control-plane/index.ts'
import { parseGuest } from '../../../src/http/connect/guest.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { getIfPresent } from '../../../src/kube/get-if-present.ts'
import { EMBEDDED_HOST } from '../harness/host-under-test.ts'
import { eventually } from '../run.ts'

export const namespace = 'kobe-system'

export interface FakeK3sMember {
  /** Name and UID of its server pod. */
  readonly pod: { readonly namespace: string; readonly name: string; readonly uid: string }
  /** Starts or stops its API server. */
  answer(answers: boolean): Promise<void>
  /** Sets the conditions of its server pod, as a kubelet or the node controller does. */
  setPod(state: { ready: boolean; since?: Date }): Promise<void>
}

export interface FakeK3sHost {
  readonly kubeconfig: string
  readonly client: KubeClient
  /** Waits for the member's objects, and creates its pods on `node1`. Its API server does not respond yet. */
  schedule(member: string): Promise<FakeK3sMember>
  stop(): Promise<void>
}

export async function startFakeK3sHost(): Promise<FakeK3sHost> {
  const host = await EMBEDDED_HOST.start()
  const client = host.client()
  const { hostname, port, tls } = parseGuest(host.kubeconfig)
  const front = createHttpServer((incoming, outgoing) => {
    if (incoming.url === '/version') return json(outgoing, { major: '1', minor: '34', goVersion: 'go1' })
    const { method, url: path, headers } = incoming
    const upstream = request({ hostname, port, ...tls, method, path, headers }, (answer) => {
      outgoing.writeHead(answer.statusCode ?? 502, answer.headers).flushHeaders()
      answer.on('error', () => outgoing.destroy()).pipe(outgoing)
    })
    outgoing.once('close', () => upstream.destroy())
    incoming.pipe(upstream.on('error', () => outgoing.destroy()))
  })
  await once(front.listen(0, '127.0.0.1'), 'listening')
  const servers = [front]
  return {
    client,
    kubeconfig: stringify({
      apiVersion: 'v1',
      kind: 'Config',
      'current-context': 'host',
      contexts: [{ name: 'host', context: { cluster: 'host', user: 'host' } }],
      clusters: [{ name: 'host', cluster: { server: `http://127.0.0.1:${(front.address() as AddressInfo).port}` } }],
      users: [{ name: 'host', user: {} }],
    }),
    async schedule(member) {
      await eventually(`the objects of ${member}`, 60_000, () =>
        getIfPresent(client, STATEFUL_SETS, { namespace, name: `${member}-server` }),
      )
      const guest = await createGuest(client, member)
      servers.push(guest)
      return await startFakeMember(client, member, guest)
    },
    async stop() {
      for (const server of servers) server.close().closeAllConnections()
      await host.stop()
    },
  }
}

function json(response: ServerResponse, body: object): void {
  response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(body))
}

const NAMESPACES = { name: 'namespaces', singularName: 'namespace', kind: 'Namespace', verbs: ['get', 'list'] }
const ANSWERS: Readonly<Record<string, object>> = {
  '/api': { kind: 'APIVersions', versions: ['v1'] },
  '/apis': { kind: 'APIGroupList', apiVersion: 'v1', groups: [] },
  '/api/v1': { kind: 'APIResourceList', groupVersion: 'v1', resources: [NAMESPACES] },
  '/api/v1/namespaces': { kind: 'NamespaceList', apiVersion: 'v1', items: [] },
  '/api/v1/namespaces/kube-system': { kind: 'Namespace', metadata: { name: 'kube-system', uid: 'the-same' } },
}

async function createGuest(client: KubeClient, member: string): Promise<Server> {
  const secret = await client.get(SECRETS, { namespace, name: `${member}-authorities` })
  const pair = await issueServingCertificate({
    caCert: secretValue(secret, 'server-ca.crt'),
    caKey: secretValue(secret, 'server-ca.key'),
    hosts: [`${member}-server.${namespace}.svc`],
  })
  return createServer(pair, ({ url = '' }, response) => json(response, ANSWERS[url.split('?')[0] ?? ''] ?? {}))
}

async function startFakeMember(client: KubeClient, member: string, guest: Server): Promise<FakeK3sMember> {
  const answer = async (port: number | undefined): Promise<void> => {
    if (port === undefined) guest.close().closeAllConnections()
    else await once(guest.listen(port, '127.0.0.1'), 'listening')
  }
  const nodePort = await freeNodePort(answer)
  const ref = { namespace, name: `${member}-server` }
  const [port] = (await client.get(SERVICES, ref)).spec?.ports ?? []
  await client.patch(SERVICES, ref, { type: 'merge', body: { spec: { ports: [{ ...port, nodePort }] } } })
  const pod = await createPod(client, ref.name)
  if (await getIfPresent(client, STATEFUL_SETS, { namespace, name: `${member}-agent` }))
    await setPod(client, await createPod(client, `${member}-agent`), { ready: true })
  return {
    pod,
    answer: (answers) => answer(answers ? nodePort : undefined),
    setPod: (state) => setPod(client, pod, state),
  }
}

/**
 * Listening on port 0 would pick a port outside the NodePort range. A member does not listen all the time, so this process holds the next
 * port as a lock until it exits.
 */
async function freeNodePort(listen: (port: number | undefined) => Promise<void>): Promise<number> {
  const port = 30_000 + 2 * randomInt(1_384)
  try {
    await once(
      createTcpServer()
        .listen(port + 1, '127.0.0.1')
        .unref(),
      'listening',
    )
    await listen(port)
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error
    return await freeNodePort(listen)
  }
  await listen(undefined)
  return port
}

async function createPod(client: KubeClient, name: string): Promise<FakeK3sMember['pod']> {
  const { metadata } = await client.get(STATEFUL_SETS, { namespace, name })
  const ref = { namespace, name: `${name}-0` }
  const pod = await client.create(PODS, {
    metadata: {
      ...ref,
      labels: metadata.labels ?? {},
      ownerReferences: [{ ...ownerReference(STATEFUL_SETS, metadata), controller: true }],
    },
    spec: { nodeName: 'node1', containers: [{ name: 'k3s', image: 'k3s' }] },
  })
  return { ...ref, uid: pod.metadata.uid }
}

async function setPod(
  client: KubeClient,
  pod: FakeK3sMember['pod'],
  { ready, since = new Date() }: { ready: boolean; since?: Date },
): Promise<void> {
  const lastTransitionTime = `${since.toISOString().slice(0, 19)}Z`
  const conditions = [
    { type: 'ContainersReady', status: 'True', lastTransitionTime },
    { type: 'Ready', status: ready ? 'True' : 'False', lastTransitionTime },
  ]
  const body = { status: { phase: 'Running', hostIP: '127.0.0.1', conditions } }
  await client.patch(PODS, pod, { type: 'merge', body }, { subresource: 'status' })
}
