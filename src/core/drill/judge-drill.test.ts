import { expect, test } from 'vitest'
import type { Outage } from '../../api/node-api.ts'
import { judgeDrill, whyUntested } from './judge-drill.ts'
import type { ObservedDrill } from './observed.ts'
import { type DrillTarget, drillTarget } from './targets.ts'

const service = (name: string, spec = {}) => ({
  metadata: { name, namespace: 'default', uid: name },
  spec: { clusterIP: '10.96.0.7', selector: { app: name }, ports: [{ port: 80, targetPort: 8080 }], ...spec },
})
const SOUND = {
  name: 'main',
  ports: [{ containerPort: 8080 }],
  readinessProbe: {},
  lifecycle: { preStop: { sleep: { seconds: 5 } } },
}
const pod = (app: string, container = {}, spec = {}) => ({
  metadata: { name: app, namespace: 'default', uid: app, labels: { app } },
  spec: { nodeName: 'worker-1', containers: [{ name: 'logs' }, { ...SOUND, ...container }], ...spec },
  status: { phase: 'Running' as const },
})
const services = [service('shop'), service('db'), service('peers', { clusterIP: 'None' })]
const targetOf = (url: string) => drillTarget(new URL(url), services, 'default')

const times = (app: string, evictedAtMs?: number, readyAtMs = 0) => ({
  ...{ namespace: 'default', labels: { app }, readyAtMs },
  ...(evictedAtMs && { evictedAtMs }),
})
const outage = (fromMs: number, toMs: number, error = 'connection reset', seenAtMs = fromMs): Outage => ({
  ...{ fromMs, toMs, seenAtMs },
  ...{ failed: 2, errors: [error] },
})
const BUDGET = { metadata: { name: 'shop', namespace: 'default', uid: 'shop' }, spec: { selector: {} } }

/** By default, one of two pods is evicted after 10 s, and requests fail right then. */
function judge(
  more: Partial<ObservedDrill>,
  { longestPauseMs = 50, outages = [outage(10_100, 11_000)], pods = [times('shop', 10_000), times('shop')] } = {},
) {
  const events = [{ atMs: 10_000, node: 'worker-1', pod: 'default/shop' }]
  return judgeDrill({
    targets: [targetOf('http://shop/') as DrillTarget],
    record: { calls: [{ url: 'http://shop/', requests: 100, longestPauseMs, outages }], events, pods },
    services,
    pods: [pod('shop'), pod('shop')],
    budgets: [],
    workers: [{ name: 'worker-1', restarted: true }],
    hasHost: false,
    endpointDelayMs: 1000,
    maxFailed: 2,
    ...more,
  })
}
const reasonsOf = ({ urls }: ReturnType<typeof judge>) => urls[0]?.causes.map(({ reason }) => reason)

test.each([
  ['only one replica', []],
  ['no readiness probe', [pod('shop', { readinessProbe: undefined })]],
  ['no delay', [pod('shop', { lifecycle: undefined })]],
  ['a delay of only 1 s', [pod('shop', { lifecycle: { preStop: { exec: { command: ['sleep', '1'] } } } })]],
  ['a delay of only 2 s', [pod('shop', {}, { terminationGracePeriodSeconds: 2 })]],
])('the likely cause is: %s', (text, others) => {
  expect(judge({ pods: [pod('shop'), ...others] }).urls[0]?.causes).toMatchObject([
    { message: expect.stringContaining(text) },
  ])
})

test('a budget is blamed if the last Ready pod was evicted, and requests failed after it had stopped', () => {
  const pods = [times('shop', 10_000), times('shop', 10_010), times('shop', undefined, 22_000)]
  const outages = [outage(15_000, 23_000)]
  expect(judge({}, { pods, outages })).toMatchObject({ urls: [{ causes: [{ reason: 'NoBudget' }] }], warnings: [] })
  expect(reasonsOf(judge({ budgets: [BUDGET] }, { pods, outages }))).toEqual(['LooseBudget'])
  expect(reasonsOf(judge({}, { pods, outages: [outage(12_000, 15_000)] }))).toEqual([])
  expect(reasonsOf(judge({}, { outages }))).toEqual([])
})

test('a missing budget that cost no request is a warning', () => {
  expect(judge({}, { outages: [] })).toMatchObject({
    problems: [],
    warnings: [{ message: expect.stringContaining('default/shop has no') }],
  })
  expect(judge({ budgets: [BUDGET] }, { outages: [] }).warnings).toEqual([])
})

test.each<[string, number | undefined, Outage, boolean, string[]]>([
  ['it is never evicted', undefined, outage(10_100, 20_000), false, []],
  ['the failures began before its eviction', 45_000, outage(10_100, 50_000), false, []],
  ['the failures began long after its eviction', 10_000, outage(40_000, 41_000), false, []],
  ["the URL's own pod was leaving too", 10_000, outage(10_100, 12_000), false, []],
  ["the URL's own pod answered 503 as it left", 10_000, outage(10_100, 12_000, 'HTTP 503'), false, []],
  ['an Ingress controller found no endpoint', 10_000, outage(10_100, 12_000, 'HTTP 503'), true, ['OneReplica']],
  ["the failures outlast the URL's own pod", 10_000, outage(10_100, 20_000), false, ['OneReplica']],
  ['the failures follow its eviction alone', 45_000, outage(46_000, 48_000), false, ['OneReplica']],
])('a Service with one replica, if %s', (_, ...[evictedAtMs, failures, hasHost, reasons]) => {
  const pods = [times('shop', 10_000), times('shop'), times('db', evictedAtMs)]
  const result = judge({ pods: [pod('shop'), pod('shop'), pod('db')], hasHost }, { pods, outages: [failures] })
  expect(reasonsOf(result)).toEqual(reasons)
})

test('failures before the first eviction are inconclusive, unless they are allowed or the eviction cut them off', () => {
  const early = { outages: [outage(1_800, 12_000)] }
  expect(judge({ maxFailed: 0, pods: [pod('shop')] }, early)).toMatchObject({
    inconclusive: true,
    problems: [expect.stringContaining('before the first eviction'), expect.anything()],
    urls: [{ causes: [] }],
  })
  expect(judge({}, early)).toMatchObject({ inconclusive: false, problems: [] })
  const cutOff = { outages: [outage(7_000, 11_000, 'connection reset', 10_000)] }
  expect(judge({ maxFailed: 0 }, cutOff)).toMatchObject({ inconclusive: false, problems: [expect.anything()] })
})

test('a drill passes only within --max-failed, and if it has tested something throughout', () => {
  expect(judge({}).problems).toEqual([])
  expect(judge({ maxFailed: 1 }).problems).toEqual(['2 of 100 requests to http://shop/ failed'])
  expect(judge({ workers: [{ name: 'worker-1', restarted: false }] }).problems).toEqual(['worker-1 was not restarted'])
  expect(judge({}, { longestPauseMs: 3000 })).toMatchObject({
    inconclusive: true,
    problems: [expect.stringContaining('was not called for 3 s')],
  })
  expect(judge({ pods: [pod('shop', {}, { nodeName: 'control' })] }).problems.join()).toContain('nothing was tested')
})

test('a URL must name a port of a Service with a cluster IP', () => {
  expect(targetOf('http://shop.default.svc/cart')).toMatchObject({ address: '10.96.0.7' })
  expect(targetOf('http://example.com/')).toContain('is not a Service')
  expect(targetOf('http://shop:8080/')).toContain('has no port 8080, only 80')
  expect(targetOf('http://peers/')).toContain('has no cluster IP')
})

test('a URL whose own pods are all on the control node is refused, unless it leads through an Ingress', () => {
  const pods = [pod('shop', {}, { nodeName: 'control' }), pod('db')]
  const why = (url: string, hasHost: boolean) => whyUntested(targetOf(url) as DrillTarget, pods, ['worker-1'], hasHost)
  expect([why('http://shop', false), why('http://shop', true), why('http://db', false)]).toEqual([
    expect.stringContaining('no pod on a worker'),
    undefined,
    undefined,
  ])
})
