import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect } from 'node:net'
import packet, { type Answer, type Packet, type RecordType } from 'dns-packet'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ENDPOINT_SLICES, SERVICE_NAME_LABEL } from '../../../src/api/builtin/networking.ts'
import { framed, messagesOf } from '../../../src/embedded-kubernetes/cluster-dns/framing.ts'
import { serveDns } from '../../../src/embedded-kubernetes/cluster-dns/server.ts'
import { parseResolvConf } from '../../../src/embedded-kubernetes/cluster-dns/upstream.ts'
import { silentLog } from '../../../src/kube/log.ts'
import { untilRouted } from '../../contract/syncer-services.ts'
import { EMBEDDED_HOST } from '../../support/harness/host-under-test.ts'
import { freePorts } from '../../support/harness/real-pair.ts'
import { SOON, type SyncerNetwork, startSyncerNetwork } from '../../support/harness/syncer-network.ts'
import { eventually } from '../../support/run.ts'

const addresses = (count: number) => Array.from({ length: count }, (_, index) => `192.0.2.${index + 1}`)
const inGuest = (name: string) => `${name}.default.svc.cluster.local`
const OUTSIDE: Record<string, Answer[]> = {
  'example.test': [{ name: 'example.test', type: 'A', data: '203.0.113.1' }],
  'large.test': addresses(50).map((data) => ({ name: 'large.test', type: 'A', data })),
  '9.9.0.10.in-addr.arpa': [{ name: '9.9.0.10.in-addr.arpa', type: 'PTR', data: 'db.team.svc.host.test' }],
}
const stop = new AbortController()
const forwarded: string[] = []
let world: SyncerNetwork

/** A stand-in for the host's resolver. */
async function upstream(message: Buffer, transport: string): Promise<Buffer> {
  const { id, questions = [] } = packet.decode(message)
  const name = questions[0]?.name ?? ''
  forwarded.push(name)
  const answers = OUTSIDE[name]
  if (name === 'large.test' && transport === 'udp') {
    return packet.encode({ id, type: 'response', questions, flags: packet.TRUNCATED_RESPONSE })
  }
  return packet.encode({ id, type: 'response', questions, answers, flags: answers ? 0 : 3 })
}

const query = (name: string, type: RecordType = 'A', more: Packet = {}) =>
  packet.encode({ id: 7, type: 'query', questions: [{ name, type }], ...more })

async function overUdp(...messages: Buffer[]) {
  const socket = createSocket('udp4')
  for (const message of messages) socket.send(message, world.settings.ports.dns, '127.0.0.1')
  const [response] = await once(socket, 'message')
  socket.close()
  return { bytes: response.length, ...packet.decode(response) }
}

beforeAll(async () => {
  const [port] = await freePorts()
  const resolver = { address: '127.0.0.1', port }
  await serveDns(upstream, resolver, silentLog, stop.signal)
  world = await startSyncerNetwork(EMBEDDED_HOST, { resolvers: [resolver] })
  await world.create('alias', { type: 'ExternalName', externalName: 'example.test' })
  await world.create('many', { clusterIP: 'None' })
  await world.guest.create(ENDPOINT_SLICES, {
    metadata: { namespace: 'default', name: 'many-1', labels: { [SERVICE_NAME_LABEL]: 'many' } },
    addressType: 'IPv4',
    endpoints: addresses(40).map((address) => ({ addresses: [address] })),
  })
  await eventually('the slice is seen', SOON.timeout, () => world.resolver.resolve4(inGuest('many')))
})
afterAll(async () => {
  await world.stop()
  stop.abort()
})

describe("the guest's DNS server", () => {
  it('resolves a Service in both directions, and has no AAAA record for it', async () => {
    await world.create('web')
    const address = await untilRouted(world, 'web')
    await expect.poll(() => world.resolver.resolve4(inGuest('web')), SOON).toEqual([address])
    expect(await world.resolver.reverse(address)).toEqual([inGuest('web')])
    expect(await overUdp(query(inGuest('web'), 'AAAA'))).toMatchObject({ rcode: 'NOERROR', answers: [] })
  })

  it('finds a pod of a headless Service by its address, also after that has changed', async () => {
    await world.create('db', { clusterIP: 'None' })
    const ref = { namespace: 'default', name: 'db-1' }
    const at = (address: string) => ({ endpoints: [{ addresses: [address], hostname: 'db-0' }] })
    const metadata = { ...ref, labels: { [SERVICE_NAME_LABEL]: 'db' } }
    await world.guest.create(ENDPOINT_SLICES, { metadata, addressType: 'IPv4', ...at('198.51.100.7') })
    await expect.poll(() => world.resolver.reverse('198.51.100.7'), SOON).toEqual([`db-0.${inGuest('db')}`])
    await world.guest.patch(ENDPOINT_SLICES, ref, { type: 'merge', body: at('198.51.100.8') })
    await expect.poll(() => world.resolver.reverse('198.51.100.8'), SOON).toHaveLength(1)
    expect(await overUdp(query('7.100.51.198.in-addr.arpa', 'PTR'))).toMatchObject({ rcode: 'NXDOMAIN' })
  })

  it('forwards other names, follows an ExternalName, and fetches a large answer over TCP', async () => {
    expect(await world.resolver.resolve4('example.test')).toEqual(['203.0.113.1'])
    expect(await world.resolver.resolve4('large.test')).toHaveLength(50)
    expect(await overUdp(query('absent.test'))).toMatchObject({ rcode: 'NXDOMAIN' })
    expect((await overUdp(query(inGuest('alias')))).answers).toMatchObject([{ type: 'CNAME' }, { data: '203.0.113.1' }])
  })

  it("reveals none of the host's Services", async () => {
    forwarded.length = 0
    for (const name of [inGuest('api'), 'db.team.svc.HOST.test']) {
      expect(await overUdp(query(name))).toMatchObject({ rcode: 'NXDOMAIN' })
    }
    expect(forwarded).toEqual([])
    expect(await overUdp(query('9.9.0.10.in-addr.arpa', 'PTR'))).toMatchObject({ rcode: 'NXDOMAIN', answers: [] })
  })

  it.each([
    [undefined, 512, 10],
    [4096, 1232, 25],
  ])('fills and truncates a datagram for the EDNS size %s at %i bytes', async (udpPayloadSize, limit, count) => {
    const additionals = udpPayloadSize ? [{ type: 'OPT', name: '.', udpPayloadSize } as Answer] : []
    const response = await overUdp(query(inGuest('many'), 'A', { additionals }))
    expect(response.bytes).toBeLessThanOrEqual(limit)
    expect([response.flag_tc, response.answers?.length, response.additionals?.length]).toEqual([
      true,
      count,
      additionals.length,
    ])
  })

  it('answers every query of a TCP connection, also after the client has ended its side', async () => {
    const socket = connect(world.settings.ports.dns, '127.0.0.1')
    socket.end(Buffer.concat([query(inGuest('many')), query('example.test')].map(framed)))
    const counts: unknown[] = []
    for await (const response of messagesOf(socket)) counts.push(packet.decode(response).answers?.length)
    expect(counts).toEqual([40, 1])
  })

  it('ignores what is no query, and refuses what it does not serve', async () => {
    const ignored = [Buffer.from('garbage'), query(inGuest('many'), 'A', { type: 'response' })]
    expect(await overUdp(...ignored, query('cluster.local', 'AXFR'))).toMatchObject({ rcode: 'REFUSED' })
    expect(await overUdp(query('', 'A', { questions: [] }))).toMatchObject({ rcode: 'FORMERR' })
  })

  it("takes the host's resolvers and domain from the pod's resolv.conf", () => {
    const text = 'search a.svc.corp.test svc.corp.test corp.test\nnameserver 192.0.2.53\noptions ndots:5\n'
    expect(parseResolvConf(text)).toEqual({ resolvers: [{ address: '192.0.2.53', port: 53 }], domain: 'corp.test' })
  })
})
