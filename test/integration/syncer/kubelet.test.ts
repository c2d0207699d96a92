import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer, request, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { Duplex } from 'node:stream'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { hostMetadata, hostName } from '../../../src/core/sync/names.ts'
import { createPki, issueClientCertificate } from '../../../src/pki/index.ts'
import { EMBEDDED_HOST } from '../../support/harness/host-under-test.ts'
import { HOST_NAMESPACE, SOON, type SyncerNetwork, startSyncerNetwork } from '../../support/harness/syncer-network.ts'

const POD = hostName('default', 'web')
const HOST_PATH = `/api/v1/namespaces/${HOST_NAMESPACE}/pods/${POD}`
const UPGRADE = { connection: 'Upgrade', upgrade: 'SPDY/3.1' }
const ARCHIVE_BYTES = 500_000
const received: IncomingMessage[] = []
let followed: ServerResponse | undefined
let hostApi: Server
let world: SyncerNetwork
let apiServer: { cert: string; key: string }

/** A stand-in for the streaming routes of the host's API server: it echoes a tunnel, and the container `init` has not started. */
async function startHostApi() {
  const pki = await createPki({ hosts: [] })
  const waiting = JSON.stringify({ kind: 'Status', message: `container "init" in pod "${POD}" is waiting to start` })
  hostApi = createServer({ cert: pki.servingCert, key: pki.servingKey }, (incoming, outgoing) => {
    received.push(incoming)
    if (incoming.url?.includes('container=init')) outgoing.writeHead(400).end(waiting)
    else {
      followed = outgoing
      outgoing.write('first line\n')
    }
  })
  hostApi.on('upgrade', (incoming, socket) => {
    received.push(incoming)
    if (incoming.url?.includes('container=init')) {
      socket.end(`HTTP/1.1 400 Bad Request\r\ncontent-length: ${waiting.length}\r\n\r\n${waiting}`)
    } else {
      socket.write('HTTP/1.1 101 Switching Protocols\r\nconnection: Upgrade\r\nupgrade: SPDY/3.1\r\n\r\n')
      if (incoming.url?.includes('command=tar')) socket.end(Buffer.alloc(ARCHIVE_BYTES)).resume()
      else socket.pipe(socket)
    }
  })
  await once(hostApi.listen(0, '127.0.0.1'), 'listening')
  return {
    server: `https://127.0.0.1:${(hostApi.address() as AddressInfo).port}`,
    trust: { ca: pki.caCert },
    credentials: async () => ({ headers: { authorization: 'Bearer syncer' } }),
  }
}

function call(path: string, headers: Record<string, string> = {}, identity: object = apiServer) {
  const { kubelet: port } = world.settings.ports
  const method = 'upgrade' in headers ? 'POST' : 'GET'
  return request({
    host: '127.0.0.1',
    port,
    path,
    method,
    headers,
    agent: false,
    ca: world.pki.caCert,
    ...identity,
  }).end()
}

async function refusal(...args: Parameters<typeof call>): Promise<string> {
  const [response] = await once(call(...args), 'response')
  return `${response.statusCode} ${await text(response)}`
}

const certificateOf = (user: string) => issueClientCertificate({ ...world.pki, user, groups: ['system:masters'] })

beforeAll(async () => {
  world = await startSyncerNetwork(EMBEDDED_HOST, { hostConnection: await startHostApi() })
  apiServer = await certificateOf('kube-apiserver-kubelet-client')
  const container = (name: string) => ({ name, image: 'none' })
  const spec = { initContainers: [container('init')], containers: [container('main')] }
  for (const name of ['web', 'successor']) {
    const pod = await world.guest.create(PODS, { metadata: { namespace: 'default', name }, spec })
    const uid = name === 'web' ? pod.metadata.uid : 'earlier'
    const owner = { apiVersion: 'v1', kind: 'Unwatched', name: 'owner', uid: 'owner' }
    const placed = hostMetadata({ metadata: { ...pod.metadata, uid } }, { namespace: HOST_NAMESPACE, owner })
    const metadata = { ...placed, ownerReferences: [] }
    await world.host.create(PODS, { metadata, spec: { ...spec, containers: [container('main'), container('mesh')] } })
  }
})
beforeEach(() => {
  received.length = 0
})
afterAll(async () => {
  await world.stop()
  await hostApi[Symbol.asyncDispose]()
})

describe("the kubelet of a guest's nodes", () => {
  it("streams a log with the syncer's credential, and ends the host's request when the client leaves", async () => {
    const path =
      '/containerLogs/default/web/main?follow=true&tailLines=3&container=mesh&insecureSkipTLSVerifyBackend=true'
    const [response] = await once(call(path, { authorization: 'Bearer guest' }), 'response')
    expect(String(await once(response, 'data'))).toBe('first line\n')
    expect(received.map(({ url, headers }) => [url, headers.authorization])).toEqual([
      [`${HOST_PATH}/log?container=main&follow=true&tailLines=3`, 'Bearer syncer'],
    ])
    response.destroy()
    await expect.poll(() => followed?.destroyed, SOON).toBe(true)
  })

  it.each([
    [
      '/exec/default/web/main?command=sh&command=-c&command=a+%26+b&input=1&output=1&error=1',
      'exec?container=main&stdin=1&stdout=1&stderr=1&command=sh&command=-c&command=a+%26+b',
    ],
    ['/attach/default/web/main?output=1&tty=1', 'attach?container=main&stdout=1&tty=1'],
    ['/portForward/default/web?port=80', 'portforward?ports=80'],
  ])('tunnels %s', async (path, target) => {
    const [, socket] = (await once(call(path, UPGRADE), 'upgrade')) as [unknown, Duplex]
    socket.write('ping')
    expect(String(await once(socket, 'data'))).toBe('ping')
    socket.destroy()
    expect(received.map(({ url }) => url)).toEqual([`${HOST_PATH}/${target}`])
  })

  it('delivers all output to a slow client that sends a ping after the command has ended', async () => {
    const [, socket, head] = await once(call('/exec/default/web/main?command=tar', UPGRADE), 'upgrade')
    await expect.poll(() => received[0]?.socket.closed, SOON).toBe(true)
    await new Promise((resolve) => socket.write('ping', resolve))
    expect(head.length + (await text(socket)).length).toBe(ARCHIVE_BYTES)
  })

  it("passes on the host's refusal with the guest's names", async () => {
    const expected = '400 container "init" in pod "web" is waiting to start'
    expect(await refusal('/containerLogs/default/web/init')).toBe(expected)
    expect(await refusal('/exec/default/web/init', UPGRADE)).toBe(expected)
  })

  it.each([
    ['/exec/default/web/mesh', '404 container "mesh" is not part of pod "web"'],
    ['/exec/default/successor/main', '400 pod "successor" does not run on the host'],
    [`/exec/${HOST_NAMESPACE}/${POD}/main`, `404 pod "${POD}" does not exist`],
    ['/exec/default/web', '404 The nodes of a vkobe cluster serve only'],
    ['/exec/default/..%2Fweb/main', '404 The nodes of a vkobe cluster serve only'],
    ['/run/default/web/main', '404 The nodes of a vkobe cluster serve only'],
    ['/pods', '404 The nodes of a vkobe cluster serve only'],
  ])('refuses %s without asking the host', async (path, expected) => {
    expect(await refusal(path, UPGRADE)).toContain(expected)
    expect(received).toEqual([])
  })

  it("serves only the guest's API server", async () => {
    const path = '/containerLogs/default/web/main'
    expect(await refusal(path, {}, await certificateOf('admin'))).toContain('403 Only')
    expect(await refusal('/exec/default/web/main', UPGRADE, await certificateOf('admin'))).toContain('403 Only')
    await expect(refusal(path, {}, {})).rejects.toMatchObject({ code: 'ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED' })
    const foreign = { ...(await createPki({ hosts: [] })), user: 'kube-apiserver-kubelet-client', groups: [] }
    await expect(refusal(path, {}, await issueClientCertificate(foreign))).rejects.toMatchObject({ code: 'ECONNRESET' })
    expect(received).toEqual([])
  })
})
