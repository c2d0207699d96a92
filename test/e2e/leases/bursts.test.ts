/** Leases in numbers, on members made in memory: bursts, quotas, idempotency, and operators that are killed. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { LEASES } from '../../../src/api/builtin/coordination.ts'
import type { ClusterInstance } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { ClusterLease } from '../../../src/api/v1alpha1/cluster-lease.ts'
import { OPERATOR_NAME } from '../../../src/api/v1alpha1/labels.ts'
import { CLUSTER_INSTANCES, CLUSTER_LEASES } from '../../../src/api/v1alpha1/resources.ts'
import { type Change, createInformer } from '../../../src/kube/cache/informer.ts'
import { createPoolHistory } from '../../support/checks/pool-history.ts'
import { type Answer, createFakeKobe, type FakeKobe, type FakeOperator } from '../../support/fake-kobe/fake-kobe.ts'
import { NAMESPACE } from '../../support/fake-kobe/figures.ts'
import { seededRandom } from '../../support/fixtures/seeded-random.ts'
import { eventually } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const BURST = 300

let kobe: FakeKobe
let operator: FakeOperator
/** Of all tests; judged at the end, as that would take time from what is measured. */
const changes: Change<ClusterInstance>[] = []
const end = new AbortController()

beforeAll(async () => {
  kobe = await createFakeKobe()
  await kobe.makePrincipal('ci')
  operator = await kobe.start()
  const instances = createInformer(kobe.client, CLUSTER_INSTANCES, { namespace: NAMESPACE })
  instances.on((change) => changes.push(change))
  await instances.start(end.signal)
})
afterAll(async () => {
  end.abort()
  await kobe[Symbol.asyncDispose]()
})

const times = <T>(count: number, make: (index: number) => Promise<T>): Promise<T[]> =>
  Promise.all(Array.from({ length: count }, (_, index) => make(index)))
const as = (token: string) => ({ authorization: `Bearer ${token}` })

/** As every client of ours does: one that is told to come back comes back. */
async function post(from: FakeOperator, body: object): Promise<Answer> {
  for (;;) {
    const answer = await from.call('POST', '/v1/leases', body)
    const busy = answer.status === 429 && answer.body.reason === 'server_busy'
    if (!busy) return answer
    await new Promise((resolve) => setTimeout(resolve, Number(answer.headers['retry-after']) * 1000))
  }
}

async function untilBound(from: FakeOperator, id: string): Promise<string> {
  return await eventually(`${id} is bound`, 90_000, async () => {
    const { body } = await from.call('GET', `/v1/leases/${id}?wait=30s`)
    return body.phase === 'Bound' && body.cluster_name
  })
}

test('a cap of 3 against 100 parallel requests gives exactly 3 leases and 97 clean refusals; over two replicas too', async () => {
  const second = await kobe.start()
  await kobe.makePool('capped', { size: 5 })
  for (const [name, replicas] of [
    ['one', [operator]],
    ['two', [operator, second]],
  ] as const) {
    const token = await kobe.makePrincipal(`capped-${name}`, { maxConcurrentLeases: 3 })
    await eventually('every replica knows the principal', 40_000, async () => {
      const answers = await Promise.all(replicas.map((at) => at.call('GET', '/v1/leases', undefined, as(token))))
      return answers.every(({ status }) => status === 200)
    })
    const answers = await times(100, (index) =>
      replicas[index % replicas.length]!.call('POST', '/v1/leases', { profile: 'capped', ttl: '1h' }, as(token)),
    )
    const count = (status: number) => answers.filter((answer) => answer.status === status).length
    expect({ accepted: count(202), refused: count(429) }).toEqual({ accepted: 3, refused: 97 })
    const reasons = new Set(answers.filter(({ status }) => status === 429).map(({ body }) => body.reason))
    expect([...reasons]).toEqual(['quota_exhausted'])
    say(`${name}: 3 accepted, 97 refused`)
  }
  await second.kill()
})

test('one idempotency key, 50 times in parallel, gives one lease; also after a restart; another body is refused', async () => {
  await kobe.makePool('once', { size: 2 })
  const headers = { 'idempotency-key': 'build-4711' }
  const ask = (ttl: string) => operator.call('POST', '/v1/leases', { profile: 'once', ttl }, headers)
  const answers = await times(50, () => ask('1h'))
  expect(new Set(answers.map(({ status }) => status))).toEqual(new Set([202]))
  const ids = new Set(answers.map(({ body }) => body.id))
  expect(ids.size).toBe(1)
  await operator.kill()
  await endTerm()
  operator = await kobe.start()
  const again = await eventually('the new process serves', 40_000, async () => {
    const answer = await ask('1h')
    return answer.status === 202 && answer.body.id
  })
  expect(ids).toContain(again)
  expect((await ask('2h')).status).toBe(422)
  const { items } = await kobe.client.list(CLUSTER_LEASES, { namespace: NAMESPACE })
  expect(items.filter(({ spec }) => spec.poolRef === 'once')).toHaveLength(1)
})

test('operators killed at any moment bind no member twice and lose no lease', { timeout: 900_000 }, async () => {
  const rounds = 10
  const random = seededRandom(20_261_130)
  await kobe.makePool('killed', { scaling: { minReady: 20, maxClusters: 60 } })
  await kobe.untilReady('killed', 20, 90_000)
  const leases = createInformer(kobe.client, CLUSTER_LEASES, { namespace: NAMESPACE })
  await leases.start(end.signal)
  for (let round = 0; round < rounds; round += 1) {
    const standby = await kobe.start()
    // A lease changes at least twice until it is bound, so some of the 20 are still on their way.
    const killAfter = 1 + Math.floor(random() * 39)
    const earlier = new Set(leases.list().map(({ metadata }) => metadata.uid))
    const isNew = ({ metadata }: ClusterLease) => !earlier.has(metadata.uid)
    const moment = Promise.withResolvers<ClusterLease[]>()
    let changed = 0
    const stopWatching = leases.on(({ object }) => {
      if (isNew(object) && ++changed === killAfter) moment.resolve(leases.list().filter(isNew))
    })
    const asked = times(20, (index) => postUntilAnswered(standby, `round-${round}-${index}`))
    const atKill = await moment.promise
    await operator.kill()
    stopWatching()
    expect(atKill.filter(({ status }) => status?.phase === 'Bound').length).toBeLessThan(20)
    operator = standby
    // The first round waits for the dead leader's term to run out, which takes 15 seconds.
    if (round > 0) await endTerm()
    const ids = await asked
    expect(new Set(ids).size).toBe(20)
    const clusters = await Promise.all(ids.map((id) => untilBound(operator, id)))
    expect(new Set(clusters).size).toBe(20)
    say(`killed after ${killAfter} changes: 20 leases on 20 clusters`)
    await Promise.all(ids.map((id) => operator.call('DELETE', `/v1/leases/${id}`)))
  }
})

// This comes late, because every operator that starts afterwards would have to reconcile its members.
test(`${BURST} parallel requests on ${BURST} warm members are all bound, none of them twice`, async () => {
  await kobe.makePool('burst', { scaling: { minReady: BURST, maxClusters: BURST + 20 } })
  await kobe.untilReady('burst', BURST, 150_000)
  const clusters = await times(BURST, async () => {
    const { status, body } = await post(operator, { profile: 'burst', ttl: '1h' })
    expect(status).toBe(202)
    return await untilBound(operator, body.id)
  })
  expect(new Set(clusters).size).toBe(BURST)
})

test('no member was ever bound twice', () => {
  const history = createPoolHistory()
  for (const change of changes) history.record(change)
  expect(history.violations).toEqual([])
  for (const instances of history.bindings.values()) expect(instances).toHaveLength(1)
  expect(history.bindings.size).toBeGreaterThanOrEqual(BURST)
})

async function endTerm(): Promise<void> {
  const body = { spec: { holderIdentity: '' } }
  await kobe.client.patch(LEASES, { namespace: NAMESPACE, name: OPERATOR_NAME }, { type: 'merge', body })
}

/** Half of the requests go to the replica that is about to be killed; the key makes it safe to ask the other one then. */
async function postUntilAnswered(standby: FakeOperator, key: string): Promise<string> {
  let target = Number(key.at(-1)) % 2 === 0 ? operator : standby
  return await eventually(`${key} is answered`, 30_000, async () => {
    try {
      const headers = { 'idempotency-key': key }
      const { status, body } = await target.call('POST', '/v1/leases', { profile: 'killed', ttl: '1h' }, headers)
      return status === 202 && body.id
    } catch {
      target = standby
      return false
    }
  })
}
