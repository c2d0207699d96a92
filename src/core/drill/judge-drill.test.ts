import { expect, test } from 'vitest'
import { judgeDrill, type ObservedDrill, whyUntested } from './judge-drill.ts'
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

function judge(more: Partial<ObservedDrill>, longestPauseMs = 50) {
  const outages = [{ fromMs: 0, toMs: 1, failed: 2, errors: [] }]
  return judgeDrill({
    targets: [targetOf('http://shop/') as DrillTarget],
    record: { calls: [{ url: 'http://shop/', requests: 100, longestPauseMs, outages }], events: [] },
    services,
    pods: [pod('shop'), pod('shop')],
    workers: [{ name: 'worker-1', restarted: true }],
    endpointDelayMs: 1000,
    maxFailed: 2,
    ...more,
  })
}

test.each([
  ['only one replica', []],
  ['no readiness probe', [pod('shop', { readinessProbe: undefined })]],
  ['no delay', [pod('shop', { lifecycle: undefined })]],
  ['a delay of only 1 s', [pod('shop', { lifecycle: { preStop: { exec: { command: ['sleep', '1'] } } } })]],
  ['a delay of only 2 s', [pod('shop', {}, { terminationGracePeriodSeconds: 2 })]],
  ['default/db has only one replica, and the URL may depend on it', [pod('shop'), pod('db')]],
])('the likely cause is: %s', (text, others) => {
  expect(judge({ pods: [pod('shop'), ...others] }).urls[0]?.causes).toMatchObject([
    { message: expect.stringContaining(text) },
  ])
})

test('a drill passes only within --max-failed, and if it has tested something throughout', () => {
  expect(judge({}).problems).toEqual([])
  expect(judge({ maxFailed: 1 }).problems).toEqual(['2 of 100 requests to http://shop/ failed'])
  expect(judge({ workers: [{ name: 'worker-1', restarted: false }] }).problems).toEqual(['worker-1 was not restarted'])
  expect(judge({}, 3000).problems.join()).toContain('was not called for 3 s')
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
