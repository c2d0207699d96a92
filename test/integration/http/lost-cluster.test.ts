/** What the holder of a lease, and nobody else, is told about a cluster that is down or lost. */

import { hash } from 'node:crypto'
import { afterEach, beforeAll, beforeEach, expect, test } from 'vitest'
import { SECRETS } from '../../../src/api/builtin/core.ts'
import { Annotation } from '../../../src/api/v1alpha1/labels.ts'
import { CLUSTER_LEASES } from '../../../src/api/v1alpha1/resources.ts'
import { endedStatus, readinessStatus } from '../../../src/core/lease/lease-status.ts'
import { NAMESPACE } from '../../support/harness/http-world.ts'
import { type ConnectFixture, createConnectPki, type Lease, type SendOptions, startConnect } from './connect-fixture.ts'

const message = 'cluster c is lost: node "nø"\nwent away'
/** A condition holds no control characters. */
const shown = message.replace('\n', ' ')

let fixture: ConnectFixture
let lease: Lease
beforeAll(createConnectPki)
beforeEach(async () => {
  fixture = await startConnect()
  lease = await fixture.boundLease()
})
afterEach(() => fixture.close())

const ref = () => ({ namespace: NAMESPACE, name: lease.id })
const stored = () => fixture.world.kube.get(CLUSTER_LEASES, ref())
const heartbeat = () => fixture.world.call('POST', `/v1/leases/${lease.id}/heartbeat`)

async function refusal(options: SendOptions = {}) {
  const { response, text } = await fixture.send(lease, '/api', options)
  return { status: response.statusCode, message: JSON.parse(await text()).message, warning: response.headers.warning }
}

/** The writes of the lease controller. */
async function loseCluster(): Promise<void> {
  const { world } = fixture
  const status = endedStatus(await stored(), 'Released', { reason: 'InstanceVanished', message }, Date.now())
  await world.setLeaseStatus(lease.id, status)
  const metadata = { annotations: { [Annotation.revokedToken]: hash('sha256', lease.token) } }
  await world.kube.patch(CLUSTER_LEASES, ref(), { type: 'merge', body: { metadata } })
  await world.kube.delete(SECRETS, { namespace: NAMESPACE, name: `${lease.id}-connect-token` })
}

test('a cluster that is down: the lease, its heartbeat and the 502 have the cause', async () => {
  const { world } = fixture
  expect((await heartbeat()).body.ready).toBe(true)
  const outage = { reason: 'MemberUnreachable', message: 'cluster c is not ready: node n is down' }
  await world.setLeaseStatus(lease.id, readinessStatus(await stored(), outage, Date.now()))
  await world.synced()
  fixture.guest.server.close()
  expect((await world.call('GET', '/v1/leases')).body).toMatchObject([{ phase: 'Bound', ready: false, ...outage }])
  expect(await heartbeat()).toMatchObject({ status: 200, body: { ready: false, ...outage } })
  expect(await refusal()).toMatchObject({ status: 502, message: expect.stringContaining(outage.message) })
})

test('a lost cluster: every replica tells the holder of the deleted token why, and nobody else', async () => {
  await loseCluster()
  await fixture.world.synced()
  expect(await heartbeat()).toMatchObject({ status: 409, body: { reason: 'lease_ended', detail: message } })
  for (const via of [fixture.running, await fixture.replica()]) {
    for (const dropPath of [false, true]) {
      expect(await refusal({ via, dropPath })).toEqual({
        status: 410,
        message: expect.stringContaining(shown),
        warning: expect.stringMatching(/^299 - ".*node \\"n \\" went away.*"$/),
      })
      for (const token of ['f'.repeat(64), hash('sha256', lease.token)])
        expect(await refusal({ via, dropPath, token })).toEqual({
          status: 401,
          message: expect.not.stringContaining('went away'),
        })
    }
  }
  expect(fixture.guest.seen).toEqual([])
})

test('a replica that sees the token go before it sees the lease end tells the cause too', async () => {
  const { kube } = fixture.world
  kube.replica = () => ({
    ...kube,
    watch: (type, options) => kube.watch(type.plural === SECRETS.plural ? type : { ...type, plural: 'none' }, options),
  })
  const via = await fixture.replica()
  await loseCluster()
  await expect.poll(() => refusal({ via }).then(({ status }) => status)).not.toBe(200)
  expect(await refusal({ via })).toMatchObject({ status: 410 })
})

test('a request that is in flight when the cluster is lost gets the cause', async () => {
  fixture.guest.handler = loseCluster
  expect(await refusal()).toMatchObject({ status: 410, message: expect.stringContaining(shown) })
})
