/**
 * Cause by place, for the causes that need a backend that misbehaves. The table for those that a user can provoke, read through
 * the real CLI and kubectl, is `test/e2e/pools/causes.test.ts`.
 */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { CLUSTER_INSTANCES } from '../../../src/api/v1alpha1/resources.ts'
import type { MemberProblem } from '../../../src/backends/backend.ts'
import { poolExplanation } from '../../../src/http/pools/pool-explanation-view.ts'
import { poolView } from '../../../src/http/pools/pool-view.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import {
  createOperatorWorld,
  type OperatorWorld,
  startWorldHost,
  type WorldHost,
} from '../../support/harness/operator-world.ts'
import { eventually } from '../../support/run.ts'

let host: WorldHost
beforeAll(async () => {
  host = await startWorldHost()
})
afterAll(() => host.stop())

const MEMBER = 'pool-p-1'

interface Cause {
  readonly reason: string
  readonly text: string
  /** Before the pool exists. */
  before?(world: OperatorWorld): void
  /** When its only member is Ready. */
  after?(world: OperatorWorld): Promise<unknown>
}

const reports = (reason: string, problem: MemberProblem): Cause => ({
  reason,
  text: problem.message,
  before: ({ backend }) => backend.setState(MEMBER, problem),
})
const setStatus =
  (status: object) =>
  ({ client, namespace }: OperatorWorld) =>
    client.patch(
      CLUSTER_INSTANCES,
      { namespace, name: MEMBER },
      { type: 'merge', body: { status } },
      { subresource: 'status' },
    )

function refuseInstances(world: OperatorWorld): void {
  const client: KubeClient = world.operator().client
  const { create } = client
  client.create = (type, ...rest) =>
    type.kind === 'ClusterInstance'
      ? Promise.reject(new KubeError('Forbidden', 'exceeded quota'))
      : create(type, ...rest)
}

const CAUSES: Cause[] = [
  reports('ImagePullFailed', { state: 'Provisioning', reason: 'ImagePullFailed', message: 'no image k3s:typo' }),
  reports('VolumePending', { state: 'Unschedulable', reason: 'VolumePending', message: 'no storage class fast' }),
  reports('Unschedulable', { state: 'Unschedulable', message: 'insufficient memory' }),
  reports('CreateFailed', { state: 'Failed', message: 'unknown flag --nope' }),
  {
    reason: 'BackendError',
    text: 'no route',
    before: ({ backend }) => backend.failNext('ensure', new Error('no route'), 99),
  },
  { reason: 'CreateRefused', text: 'exceeded quota', before: refuseInstances },
  {
    reason: 'DestroyFailed',
    text: 'volume is busy',
    before: ({ backend }) => backend.failNext('destroy', new Error('volume is busy'), 99),
    after: setStatus({ phase: 'Recycling' }),
  },
  { reason: 'Quarantined', text: 'quarantine-release', after: setStatus({ phase: 'Quarantined' }) },
  {
    reason: 'UnmanagedMember',
    text: 'no backend k0s',
    // As in a rollback, a new operator finds the member. The earlier one may hold a fresh probe of it, and would hand it out.
    async after(world) {
      await world.operator().crash()
      await setStatus({ createdWith: { backend: { type: 'k0s' } } })(world)
      await world.start()
    },
  },
]

test.for(CAUSES)('$reason is shown by the pool, its explanation, its Events and a waiting lease', async (cause) => {
  await using world = await createOperatorWorld(host)
  cause.before?.(world)
  await world.makePool('p', { scaling: { minReady: 1, maxClusters: 1, failureBackoff: { base: '2m' } } })
  if (cause.after !== undefined) await world.untilWarm('p', 1).then(() => cause.after?.(world))
  const pool = await world.until('the pool shows it', () => {
    const current = world.pool('p')
    return current !== undefined && poolView(current).notice?.reason === cause.reason && current
  })
  expect(poolView(pool).notice?.message).toContain(cause.text)
  expect(poolExplanation(pool, [], []).notice?.message).toContain(cause.text)
  expect(pool.status?.phase).not.toBe('Healthy')
  const { name } = (await world.makeLease('p')).metadata
  await world.until('the lease shows it', () => world.lease(name)?.status?.message?.includes(cause.text))
  const events = `/api/v1/namespaces/${world.namespace}/events?fieldSelector=involvedObject.name=p`
  await eventually('an Event shows it', 20_000, async () =>
    JSON.stringify(await host.client.raw('GET', events)).includes(cause.text),
  )
})

test('a lease gets the next member while the probe of the best one hangs', async () => {
  await using world = await createOperatorWorld(host)
  await world.makePool('p', { healthCheck: { intervalSeconds: 86_400 } })
  await world.untilWarm('p', 2)
  const { promise: hanging, resolve } = Promise.withResolvers<{ healthy: true }>()
  const probed: string[] = []
  world.backend.probe = async ({ name }) => {
    probed.push(name)
    return name === probed[0] ? await hanging : { healthy: true }
  }
  const lease = await world
    .untilBound((await world.makeLease('p')).metadata.name)
    .finally(() => resolve({ healthy: true }))
  expect(lease.status?.clusterName).toBe(probed[1])
})

test('a leased member that breaks stays leased; one that loses its data ends its lease with the cause', async () => {
  await using world = await createOperatorWorld(host)
  await world.makePool('p', { size: 1, maxClusters: 1 })
  const { name } = (await world.untilBound((await world.makeLease('p')).metadata.name)).metadata
  world.backend.setState(MEMBER, { state: 'Failed', message: 'disk is read-only' })
  await world.until('the pool shows it', () => poolView(world.pool('p')!).notice?.message.includes('read-only'))
  expect(world.lease(name)?.status?.phase).toBe('Bound')
  world.backend.setState(MEMBER, { state: 'Failed', reason: 'DataLost', message: 'its volume is gone' })
  await world.until('the lease has ended', () => world.lease(name)?.status?.phase === 'Released')
  expect(world.lease(name)?.status?.message).toBe(`cluster ${MEMBER} is lost: its volume is gone`)
  await world.untilWarm('p', 1)
})
