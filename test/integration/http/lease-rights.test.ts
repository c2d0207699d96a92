/** Every route of a lease, by every kind of caller. The routes come from the app, so a new one fails until it has a row. */
import { Readable } from 'node:stream'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { AccessRule } from '../../../src/api/v1alpha1/access-policy.ts'
import { ACCESS_POLICIES } from '../../../src/api/v1alpha1/resources.ts'
import { BUNDLE_INDEX } from '../../../src/core/access/owner.ts'
import { renderReceipt } from '../../../src/core/cleanup/receipt.ts'
import type { StoredDiagnostics } from '../../../src/http/deps.ts'
import { startIssuer, type TestIssuer } from '../../support/fakes/oidc-issuer.ts'
import { createHttpWorld, type HttpWorld, NAMESPACE } from '../../support/harness/http-world.ts'

const LIMITS = { maxTtl: '4h', maxConcurrentLeases: 1_000, maxExtensions: 2 }
const PRIVATE = 'a-private-note'

/** The first three callers have one identity, as the jobs of one repository do. The holder leases from the pool `release`. */
const SAME_IDENTITY = { holder: ['release'], 'same id': ['rel*'], 'no pool': ['ci'] }
const OTHERS = {
  user: {},
  view: { leases: ['view'] },
  '+extend': { leases: ['view', 'extend'] },
  '+release': { leases: ['view', 'release'] },
  inspect: { leases: ['inspect'] },
  'no view': { leases: ['extend', 'release'] },
  elsewhere: { pools: ['ci'], leases: ['view', 'extend', 'release', 'inspect'] },
} satisfies Record<string, Partial<AccessRule>>
const CALLERS = [...Object.keys(SAME_IDENTITY), ...Object.keys(OTHERS), 'nobody']

const LEGEND = `holder: requested the lease. same id: has its identity, and another rule with the pool. no pool: the same, without the pool.
user: may lease from the pool. view, inspect: has that verb. +extend, +release: has that verb and view. no view: has both without view.
elsewhere: has every verb, for another pool. nobody: has no credential.
ok: allowed. -: not listed. K: with the kubeconfig. M: with the metadata.`

/** The columns are those of `CALLERS`. A word after the name of a route is the state of the lease, which is otherwise Bound. */
const TABLE = `
createLease                     | ok   ok   403 404 403 403 403 404 404 404 401
listLeases                      | okM  okM  ok  -   -   -   -   -   -   -   401
listLeases all                  | 403  403  403 403 ok  ok  ok  403 403 -   401
listPoolLeases                  | okM  okM  403 ok  ok  ok  ok  ok  ok  403 401
getOverview                     | ok   ok   ok  -   ok  ok  ok  -   -   -   401
getLease                        | okKM okKM 403 404 ok  ok  ok  404 404 404 401
getLease kept                   | okKM okKM 403 404 ok  ok  ok  okK 404 404 401
watchLease                      | okKM okKM 403 404 ok  ok  ok  404 404 404 401
watchLease kept                 | okKM okKM 403 404 ok  ok  ok  okK 404 404 401
planLease                       | ok   ok   403 404 ok  ok  ok  404 404 404 401
explainLease                    | okM  okM  403 404 ok  ok  ok  404 404 404 401
explainLease kept               | okM  okM  403 404 ok  ok  ok  ok  404 404 401
heartbeatLease                  | ok   ok   ok  404 403 403 403 404 404 404 401
extendLease                     | ok   ok   403 404 403 ok  403 404 404 404 401
extendLease kept                | ok   ok   403 404 403 ok  403 403 404 404 401
stopWaiting                     | ok   ok   403 404 403 403 403 404 404 404 401
keepLease                       | ok   ok   403 404 403 403 403 404 404 404 401
releaseLease                    | ok   ok   403 404 403 403 ok  404 404 404 401
releaseLease kept               | ok   ok   403 404 403 403 ok  403 404 404 401
replaceLeaseToken               | okKM okKM 403 404 403 403 ok  404 404 404 401
replaceLeaseToken kept          | okKM okKM 403 404 403 403 ok  403 404 404 401
releaseLeaseByKey               | ok   ok   403 404 404 404 404 404 404 404 401
getLeaseDiagnostics             | ok   ok   403 404 403 403 403 ok  404 404 401
downloadLeaseDiagnostics        | okM  okM  403 404 403 403 403 okM 404 404 401
downloadLeaseDiagnostics unindexed | okM okM 403 404 403 403 403 404 404 404 401
getReceipt ended                | ok   ok   403 404 403 403 403 404 404 404 401
acknowledgeReceipt ended        | ok   ok   403 404 403 403 403 404 404 404 401`
  .trim()
  .split('\n')
  .map((line) => line.split('|').map((part) => part.trim()))
  .map(([name = '', cells = '']) => ({ name, expected: cells.split(/ +/) }))

interface Route {
  readonly method: string
  readonly path: string
  readonly tags: readonly string[]
}

let issuer: TestIssuer
let world: HttpWorld
const routes = new Map<string, Route>()
const tokens = new Map<string, string>()
const bundles = new Map<string, StoredDiagnostics>()
const printed: string[] = []
let serial = 0

const rowText = (name: string, cells: readonly string[]): string =>
  `${name.padEnd(36)}${cells.map((cell) => cell.padEnd(10)).join('')}`.trimEnd()
const as = (caller: string) => ({ authorization: `Bearer ${tokens.get(caller) ?? 'unknown'}` })

const jobsPolicy = (name: string, rules: AccessRule[]) => ({
  metadata: { name, namespace: NAMESPACE },
  spec: {
    auth: { oidc: { issuer: issuer.url, audience: [name], algorithms: ['RS256' as const], authorizedParties: [] } },
    identity: '{repository}',
    rules,
  },
})

beforeAll(async () => {
  issuer = await startIssuer()
  const diagnostics = { find: async (id: string, owner: string) => bundles.get(`${id} ${owner}`) }
  const deps = { diagnostics, supportsFork: () => true, supportsVerifiedDestroy: () => true }
  world = await createHttpWorld({ deps, bare: true })
  await world.pool('release')
  const rules = Object.entries(SAME_IDENTITY).map(([value, pools]) => ({
    match: { claim: 'ref', value },
    pools,
    ...LIMITS,
  }))
  await world.kube.create(ACCESS_POLICIES, jobsPolicy('jobs', rules))
  for (const ref of Object.keys(SAME_IDENTITY)) tokens.set(ref, await issuer.sign({ aud: 'jobs', ref }))
  for (const [index, [caller, rule]] of Object.entries(OTHERS).entries()) {
    tokens.set(caller, `token-${index}`)
    await world.policy(`other-${index}`, `token-${index}`, { ...LIMITS, ...rule })
  }
  await world.synced()
  const { paths } = (await world.call('GET', '/openapi.json')).body
  for (const [path, methods] of Object.entries<Record<string, { operationId: string; tags: string[] }>>(paths))
    for (const [method, { operationId, tags }] of Object.entries(methods))
      routes.set(operationId, { method: method.toUpperCase(), path, tags })
})
afterAll(async () => {
  process.stdout.write(`\n${[rowText('route', CALLERS), ...printed, '', LEGEND].join('\n')}\n`)
  await world[Symbol.asyncDispose]()
  await issuer[Symbol.asyncDispose]()
})

function storeBundle(id: string, owner: string, content: object): void {
  const open = async () => Readable.from([JSON.stringify(content)])
  bundles.set(`${id} ${owner}`, { capturedAt: 0, keptUntil: 1, bytes: 1, complete: true, open })
}

/** Returns a new lease of the holder, which has diagnostics. */
async function newLease(state?: string, holder = 'holder') {
  const key = `key-${++serial}`
  const cleanup_mode = state === 'ended' ? 'VerifiedDestroy' : 'Standard'
  const body = { pool: 'release', idempotencyKey: key, metadata: { note: PRIVATE }, cleanup_mode }
  const id: string = (await world.call('POST', '/v1/leases', body, as(holder))).body.id
  const binding = (await world.bind(id)).status!.binding!
  await world.synced()
  if (state === 'kept') await world.call('POST', `/v1/leases/${id}/keep`, { ttl: '5m' }, as(holder))
  if (state === 'ended') {
    const subjects = [{ subject: 'process', state: 'absent', how: 'absent' }] as const
    const teardownReceipt = renderReceipt({ binding, subjects, startedAt: undefined, retryCount: 0 }, 0)
    await world.setLeaseStatus(id, { phase: 'Released', teardownReceipt })
  }
  const owner = 'jobs/my-org/shop'
  storeBundle(id, owner, { pool: 'release', note: PRIVATE })
  if (state !== 'unindexed') storeBundle(id, BUNDLE_INDEX, { owner, pool: 'release' })
  await world.synced()
  return { id, key }
}

/** Returns the first event of a stream, or the whole of any other answer. */
async function send(
  operation: string,
  state: string | undefined,
  caller: string,
  { id, key }: { id: string; key: string },
) {
  const { method, path } = routes.get(operation)!
  const url = path.replace('{id}', id).replace('{key}', key).replace('{name}', 'release')
  const bodies: Record<string, object> = {
    createLease: { from: id },
    extendLease: { extend_ttl: '1m' },
    keepLease: { ttl: '5m' },
  }
  const payload = bodies[operation]
  const query = operation === 'getOverview' ? { collections: 'leases' } : state === 'all' ? { all: 'true' } : {}
  const request = { method: method as 'GET', url, query, headers: as(caller), ...(payload && { payload }) }
  const response = await world.app.inject({ ...request, payloadAsStream: true })
  let text = ''
  for await (const chunk of response.stream()) {
    text += chunk
    if (/^data: .*\n\n/m.test(text)) break
  }
  return { status: response.statusCode, text }
}

function cellOf(operation: string, id: string, { status, text }: { status: number; text: string }): string {
  const isList = /^list|Overview/.test(operation)
  const body = isList && status === 200 ? JSON.parse(text) : undefined
  const items: { id?: string; name?: string }[] | undefined = body?.leases ?? body
  const shown = items === undefined ? text : JSON.stringify(items.find((item) => (item.id ?? item.name) === id))
  if (shown === undefined) return '-'
  return `${status < 300 ? 'ok' : status}${shown.includes('token:') ? 'K' : ''}${shown.includes(PRIVATE) ? 'M' : ''}`
}

test('every route of a lease has a row', () => {
  const rows = new Set(TABLE.map(({ name }) => name.split(' ')[0]))
  const ofLeases = [...routes].filter(([, { path, tags }]) => tags.includes('leases') || /\/lease/.test(path))
  expect(ofLeases.length).toBeGreaterThan(10)
  expect(ofLeases.map(([operation]) => operation).filter((operation) => !rows.has(operation))).toEqual([])
})

test.each(TABLE)('$name', async ({ name, expected }) => {
  const [operation = '', state] = name.split(' ')
  const isRead = routes.get(operation)?.method === 'GET'
  let lease = await newLease(state)
  const cells: string[] = []
  for (const caller of CALLERS) {
    const answer = await send(operation, state, caller, lease)
    cells.push(cellOf(operation, lease.id, answer))
    // A refused request must leave the lease as it was, so the next caller gets the same one.
    if (!isRead && answer.status < 300) lease = await newLease(state)
  }
  printed.push(rowText(name, cells))
  expect(rowText(name, cells)).toBe(rowText(name, expected))
})

const extend = (id: string, caller: string, extend_ttl: string) =>
  world.call('PATCH', `/v1/leases/${id}`, { extend_ttl }, as(caller))

test("the limits of an extension are those of the caller's present rule, whatever the lease has stored", async () => {
  const rule = (value: string, limits: object) => ({
    match: { claim: 'ref', value },
    pools: ['*'],
    ...LIMITS,
    ...limits,
  })
  const rules = [rule('short', { maxTtl: '1m' }), rule('never', { maxExtensions: 0 }), rule('long', {})]
  await world.kube.create(ACCESS_POLICIES, jobsPolicy('limits', rules))
  for (const ref of ['short', 'never', 'long']) tokens.set(ref, await issuer.sign({ aud: 'limits', ref }))
  await world.synced()
  const { id } = await newLease(undefined, 'long')
  expect((await extend(id, 'short', '1h')).body.reason).toBe('extension_too_long')
  expect((await extend(id, 'never', '1h')).body.reason).toBe('extension_budget_exhausted')
  const kept = await world.call('POST', `/v1/leases/${id}/keep`, { ttl: '3h' }, as('never'))
  expect(Date.parse(kept.body.expires_at) - Date.now()).toBeLessThanOrEqual(3_600_000)
  expect((await extend(id, 'long', '1h')).status).toBe(200)
})

test("a refusal says who may extend, and an administrator's extension is audited", async () => {
  const { id } = await newLease()
  expect((await extend(id, 'view', '1m')).body.detail).toMatch(/^Only the holder .* the verb `extend`/)
  expect((await extend(id, 'no pool', '1m')).body).toMatchObject({ reason: 'pool_forbidden' })
  await extend(id, '+extend', '1m')
  expect(
    world.logs.filter(({ message, fields }) => message === 'lease.extend' && fields['lease'] === id),
  ).toMatchObject([{ fields: { identity: 'other-2', requester: 'jobs/my-org/shop' } }])
})

test.each(['getLease', 'watchLease'])("%s is audited only if it opens somebody else's cluster", async (operation) => {
  const lease = await newLease('kept')
  for (const caller of ['holder', 'view', 'inspect']) await send(operation, 'kept', caller, lease)
  expect(
    world.logs.filter(({ message, fields }) => message === 'lease.inspect' && fields['lease'] === lease.id),
  ).toMatchObject([{ fields: { identity: 'other-4', what: 'cluster' } }])
})

test("an open stream ends without another event once its caller's rule has lost the pool", async () => {
  await world.policy('demoted', 'demoted')
  tokens.set('demoted', 'demoted')
  await world.synced()
  const { id } = await newLease(undefined, 'demoted')
  const response = await world.app.inject({
    url: `/v1/leases/${id}/events`,
    headers: as('demoted'),
    payloadAsStream: true,
  })
  let text = ''
  for await (const chunk of response.stream()) {
    const isFirst = !text.includes('event: lease')
    text += chunk
    if (!isFirst || !text.includes('event: lease')) continue
    const patch = { type: 'merge', body: { spec: { rules: [{ pools: [], ...LIMITS }] } } } as const
    await world.kube.patch(ACCESS_POLICIES, { name: 'demoted', namespace: NAMESPACE }, patch)
    await world.synced()
    await world.setLeaseStatus(id, { phase: 'Released' })
  }
  expect(text.match(/^event: .*/gm)).toEqual(['event: lease'])
})
