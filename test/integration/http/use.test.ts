/** Use of leased clusters as a sign of life: two replicas over one host API, real TLS, and a clock that is moved by hand. */
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { request as httpsRequest } from 'node:https'
import type { Socket } from 'node:net'
import { afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { parseTimestamp } from '../../../src/api/timestamp.ts'
import type { ClusterLease } from '../../../src/api/v1alpha1/cluster-lease.ts'
import { CLUSTER_LEASES } from '../../../src/api/v1alpha1/resources.ts'
import type { RunningHttp } from '../../../src/http/listen.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { FakeClock } from '../../support/fakes/fake-clock.ts'
import { NAMESPACE } from '../../support/harness/http-world.ts'
import { type ConnectFixture, createConnectPki, type Lease, startConnect } from './connect-fixture.ts'

const SECOND = 1_000

let fixture: ConnectFixture
let clock: FakeClock
let start: number
beforeAll(createConnectPki)
beforeEach(async () => {
  start = Math.floor(Date.now() / SECOND) * SECOND
  clock = new FakeClock(start)
  fixture = await startConnect({}, { clock })
})
afterEach(() => fixture.close())

const leased = (idle_timeout?: string) =>
  fixture.boundLease(undefined, idle_timeout === undefined ? {} : { idle_timeout })
const get = async (lease: Lease, via?: RunningHttp) => {
  const answer = await fixture.send(lease, '/api', via === undefined ? {} : { via })
  await answer.text()
  return answer.response.statusCode
}

/** Lets time pass, second by second, with every cache filled in between. Answers each write of the lease: `when: last use`. */
async function writesIn(seconds: number, lease: Lease, each = async (): Promise<unknown> => undefined) {
  const writes: string[] = []
  const end = fixture.world.kube.onChange(({ object }) => {
    if (object.metadata.name !== lease.id) return
    const { lastHeartbeat = '' } = (object as ClusterLease).status ?? {}
    writes.push(`${secondOf(clock.now())}: ${secondOf(parseTimestamp(lastHeartbeat) ?? start)}`)
  })
  for (let second = 0; second < seconds; second += 1) {
    await each()
    await clock.advance(SECOND)
    await fixture.world.synced()
  }
  end()
  return writes
}

const refOf = ({ id }: Lease) => ({ name: id, namespace: NAMESPACE })
const secondOf = (moment: number): number => (moment - start) / SECOND

async function watch(lease: Lease, via?: RunningHttp): Promise<IncomingMessage> {
  fixture.guest.handler = (_request, response) => {
    response.writeHead(200)
    response.flushHeaders()
  }
  const { response } = await fixture.send(lease, '/api/v1/pods?watch=1', via === undefined ? {} : { via })
  response.on('error', () => undefined)
  return response
}

describe('use of a cluster whose lease has an idle timeout of 20 s', () => {
  it('is stored every 5 s while requests come, and the last one too', async () => {
    const lease = await leased('20s')
    expect(await writesIn(12, lease, () => get(lease))).toEqual(['5: 4', '10: 9'])
    expect(await writesIn(20, lease)).toEqual(['15: 11'])
  })

  it('is an open watch without a byte; on two replicas it costs one write in 5 s, and when one stops the other goes on', async () => {
    const lease = await leased('20s')
    const other = await fixture.replica()
    await watch(lease)
    await watch(lease, other)
    expect(await writesIn(21, lease)).toEqual(['5: 5', '10: 10', '15: 15', '20: 20'])
    await fixture.running.close()
    expect(await writesIn(12, lease)).toEqual(['27.25: 27', '32.25: 32'])
  })

  it('keeps the later use when another replica stores an earlier one', async () => {
    const lease = await leased('20s')
    const other = await fixture.replica()
    await writesIn(1, lease)
    await get(lease)
    await writesIn(3, lease)
    await get(lease, other)
    await fixture.running.close()
    await fixture.world.synced()
    expect(await writesIn(20, lease)).toEqual(['10.25: 4'])
  })

  it('is stored when the replica stops', async () => {
    const lease = await leased('20s')
    expect(await writesIn(4, lease, () => get(lease))).toEqual([])
    await fixture.running.close()
    const { status } = await fixture.world.kube.get(CLUSTER_LEASES, refOf(lease))
    expect(parseTimestamp(status?.lastHeartbeat)).toBe(start + 3 * SECOND)
  })

  it('is a tunnel, for as long as it is open', async () => {
    const lease = await leased('20s')
    fixture.guest.onUpgrade = (_request, socket) => {
      socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: SPDY/3.1\r\n\r\n')
    }
    const headers = { authorization: `Bearer ${lease.token}`, connection: 'Upgrade', upgrade: 'SPDY/3.1' }
    const url = `${fixture.running.httpsUrl}/connect/${lease.id}/api/v1/namespaces/a/pods/b/portforward`
    const request = httpsRequest(url, { ca: fixture.ownCa, headers, agent: false }).end()
    const [, socket] = (await once(request, 'upgrade')) as [unknown, Socket]
    expect(await writesIn(11, lease)).toEqual(['5: 5', '10: 10'])
    socket.destroy()
    await expect
      .poll(() => fixture.world.registry.getSingleMetricAsString('kobe_connect_proxy_open'))
      .toContain('kobe_connect_proxy_open{kind="upgrade"} 0')
    expect(await writesIn(20, lease)).toEqual(['15: 11'])
  })

  it('is not a request that was refused', async () => {
    const lease = await leased('20s')
    const refused = async () => {
      expect(await get({ ...lease, token: 'wrong' })).toBe(401)
      expect(await get({ ...lease, id: 'lease-000000000000' })).toBe(401)
    }
    expect(await writesIn(8, lease, refused)).toEqual([])
    await fixture.world.call('DELETE', `/v1/leases/${lease.id}`)
    await fixture.world.synced()
    expect(await get(lease)).toBe(409)
    expect(await writesIn(8, lease)).toEqual([])
  })

  it('costs no write beside heartbeats that come as often', async () => {
    const lease = await leased('20s')
    await watch(lease)
    let second = 0
    const beat = async () => {
      if (second % 5 === 4) await fixture.world.call('POST', `/v1/leases/${lease.id}/heartbeat`)
      second += 1
    }
    expect(await writesIn(20, lease, beat)).toEqual(['4: 4', '9: 9', '14: 14', '19: 19'])
  })

  it('is stored by the idle timeout that holds now; without one never', async () => {
    const lease = await leased()
    await watch(lease)
    expect(await writesIn(10, lease)).toEqual([])
    const edit = async (idleTimeout: string | null) => {
      await fixture.world.kube.patch(CLUSTER_LEASES, refOf(lease), { type: 'merge', body: { spec: { idleTimeout } } })
      await fixture.world.synced()
    }
    await edit('1h')
    expect(await writesIn(10, lease)).toEqual([])
    await edit('8s')
    expect(await writesIn(5, lease)).toEqual(['22: 22', '24: 24'])
    await edit(null)
    expect(await writesIn(10, lease)).toEqual([])
  })
})

describe('a use that cannot be stored', () => {
  const failing = (lease: Lease, fail: () => void | Promise<void>) => {
    fixture.world.kube.beforeCall = ({ verb, name }) => (verb === 'patch' && name === lease.id ? fail() : undefined)
  }

  it('breaks no request, and is tried again until it is stored; told once', async () => {
    const lease = await leased('20s')
    failing(lease, () => {
      throw new KubeError('Unreachable', 'connection refused')
    })
    const answers: unknown[] = []
    expect(await writesIn(10, lease, async () => answers.push(await get(lease)))).toEqual([])
    expect(new Set(answers)).toEqual(new Set([200]))
    fixture.world.kube.beforeCall = undefined
    const [first] = await writesIn(11, lease)
    expect(first).toMatch(/: 9$/)
    expect(fixture.world.logs.filter(({ level }) => level === 'warn')).toHaveLength(1)
  })

  it('because another writer was first is stored all the same', async () => {
    const lease = await leased('20s')
    let overtaken = 0
    failing(lease, async () => {
      if (overtaken > 0) return
      overtaken += 1
      const body = { metadata: { labels: { a: 'b' } } }
      await fixture.world.kube.replica().patch(CLUSTER_LEASES, refOf(lease), { type: 'merge', body })
    })
    await get(lease)
    expect(await writesIn(6, lease)).toEqual(['5: 0', '5: 0'])
  })

  it('because the API server never answers is sent again', async () => {
    const lease = await leased('20s')
    await watch(lease)
    let silent = true
    failing(lease, () => (silent ? new Promise<void>(() => undefined) : undefined))
    expect(await writesIn(7, lease)).toEqual([])
    silent = false
    expect(await writesIn(4, lease)).toEqual(['10: 10'])
  })
})
