/**
 * The shipped checks that ask Prometheus, with the real kubectl and the real Prometheus. A small server stands in for the API server's
 * proxy, which reaches only real pods; the release test `nodes/signals` goes through the real one.
 */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parse, stringify } from 'yaml'
import type { NodeHealthCheck } from '../../../src/api/v1alpha1/managed-cluster.ts'
import { sendStatus, startScriptedServer } from '../../support/fakes/scripted-server.ts'
import { startFastDemo } from '../../support/harness/fast-demo.ts'
import { followGuide } from '../../support/harness/follow-guide.ts'
import { createHealthWorld } from '../../support/harness/health-world.ts'
import { blocksOf, readFromRoot } from '../../support/harness/manual.ts'
import { scraping, startPrometheus } from '../../support/harness/prometheus.ts'
import { TOOL_PATH } from '../../support/harness/shell.ts'
import { type CheckRunner, createCheckRunner } from '../../support/harness/shipped-checks.ts'
import { needs } from '../../support/needs.ts'
import { until } from '../../support/run.ts'

interface Traffic {
  /** The requests between two scrapes, by status. */
  readonly codes: Readonly<Record<string, number>>
  /** How many of them took at most 0.1s, 0.5s, 1s, and any time. */
  readonly buckets: readonly number[]
}

const BOUNDS = ['0.1', '0.5', '1', '+Inf']
const HEALTHY: Traffic = { codes: { 200: 100 }, buckets: [100, 100, 100, 100] }
const SERVICES: Readonly<Record<string, Traffic>> = {
  healthy: HEALTHY,
  shop: HEALTHY,
  vanished: HEALTHY,
  idle: { codes: { 200: 0 }, buckets: [0, 0, 0, 0] },
  suffering: { codes: { 200: 90, 404: 5, 503: 5 }, buckets: [90, 90, 100, 100] },
  stuck: { codes: { 500: 100 }, buckets: [0, 0, 0, 100] },
}
const SCRAPES_OF_VANISHED = 3

const metricsAt = (scrape: number): string =>
  Object.entries(SERVICES)
    .filter(([name]) => name !== 'vanished' || scrape < SCRAPES_OF_VANISHED)
    .flatMap(([name, { codes, buckets }]) => [
      ...Object.entries(codes).flatMap(([code, count]) => [
        `http_requests_total{service="${name}",code="${code}"} ${count * scrape}\n`,
        `calls_total{service="${name}",status="${code}"} ${count * scrape}\n`,
      ]),
      ...buckets.map(
        (count, at) => `http_request_duration_seconds_bucket{service="${name}",le="${BOUNDS[at]}"} ${count * scrape}\n`,
      ),
    ])
    .concat('ceph_health_status 0\n')
    .join('')

const kubeconfigOf = (server: string): string =>
  stringify({
    'current-context': 'prod',
    clusters: [{ name: 'prod', cluster: { server } }],
    contexts: [{ name: 'prod', context: { cluster: 'prod' } }],
  })

describe.runIf(needs('kubectl', 'prometheus'))('the shipped checks in a real Prometheus', () => {
  const cleanup = new AsyncDisposableStack()
  let url: string
  let check: CheckRunner

  beforeAll(async () => {
    const target = cleanup.use(await startScriptedServer(({ index }, response) => response.end(metricsAt(index))))
    const store = cleanup.use(await startScriptedServer((_, response) => response.writeHead(503).end()))
    const config = scraping(new URL(target.url).host)
    url = await startPrometheus(cleanup, config)
    const servers: Readonly<Record<string, string>> = {
      'monitoring/prometheus-operated:9090': url,
      'thanos/query:http': await startPrometheus(cleanup, { remote_read: [{ url: store.url, read_recent: true }] }),
    }
    const proxy = await startScriptedServer(async ({ path, query }, response) => {
      const [, namespace, service, rest] = /^\/api\/v1\/namespaces\/(.+)\/services\/(.+)\/proxy(.*)/.exec(path) ?? []
      if (namespace === 'shop') return response.end('<html>Welcome</html>')
      const server = servers[`${namespace}/${service}`]
      if (server === undefined) return sendStatus(response, 404, 'NotFound')
      const answer = await fetch(`${server}${rest}?${query}`)
      return response.writeHead(answer.status, { 'content-type': 'application/json' }).end(await answer.text())
    })
    check = createCheckRunner(cleanup, kubeconfigOf(cleanup.use(proxy).url))
    await until('the vanished service is stale', () => target.requests.length > SCRAPES_OF_VANISHED + 1)
  })
  afterAll(() => cleanup.disposeAsync())

  const NO_SERIES = 'fails: Prometheus has no current rate of'

  test.each([
    ['300ms service=healthy', 'passes: p99 over 2m is 99ms, and the limit is 300ms'],
    ['300ms service=idle', 'fails: there were no requests in the last 2m: if that is normal'],
    ['300ms service=idle --allow-idle', 'passes: there were no requests in the last 2m'],
    ['300ms service=suffering job=test', 'fails: p99 over 2m is 950ms, and the limit is 300ms'],
    ['1.5s service=suffering --window 1m', 'passes: p99 over 1m is 950ms, and the limit is 1.5s'],
    ['2s service=stuck', "fails: p99 over 2m is above the histogram's highest bucket, and the limit is 2s"],
    ['300ms', 'fails: p99 over 2m is above'],
    ['300ms service=vanished', `${NO_SERIES} http_request_duration_seconds_bucket{service="vanished"}`],
    ['300ms service=mistyped', NO_SERIES],
    ['300ms --metric mistyped', `${NO_SERIES} mistyped_bucket{}`],
    ['300ms --window soon', 'fails: the query to Prometheus at monitoring/prometheus-operated:9090 failed: Error'],
    ['300 service=healthy', 'fails: usage'],
  ])('p99-below %s', async (args, verdict) => {
    expect(await check(`p99-below ${args}`).verdict).toContain(verdict)
  })

  test.each([
    ['1% service=healthy', 'passes: the error rate over 2m is 0%, and the limit is 1%'],
    ['1% service=idle', 'fails: there were no requests in the last 2m: if that is normal'],
    ['1% service=idle --allow-idle', 'passes: there were no requests in the last 2m'],
    ['1% service=suffering', 'fails: the error rate over 2m is 5%, and the limit is 1%'],
    ['5.5% service=suffering', 'passes: the error rate over 2m is 5%, and the limit is 5.5%'],
    ['1% service=stuck', 'fails: the error rate over 2m is 100%'],
    ['1% service=suffering --metric calls_total --status-label status', 'fails: the error rate over 2m is 5%'],
    ['1% service=suffering --metric calls_total', `${NO_SERIES} calls_total{service="suffering",code=~"[1-5].."}`],
    ['1% service=vanished', NO_SERIES],
    ['1% --metric mistyped', NO_SERIES],
    ['0.01 service=healthy', 'fails: usage'],
  ])('error-rate-below %s', async (args, verdict) => {
    expect(await check(`error-rate-below ${args}`).verdict).toContain(verdict)
  })

  test.each([
    ['monitoring/absent:9090', /^fails: the query to Prometheus at monitoring\/absent:9090 failed: .*NotFound/],
    ['thanos/query:http', /^fails: the result from Prometheus at thanos\/query:http may be incomplete: .*503/],
    ['shop/front:80', /^fails: shop\/front:80 did not answer with an instant vector/],
  ])('no check passes with the Prometheus %s', async (PROMETHEUS, verdict) => {
    for (const line of ['p99-below 300ms', 'error-rate-below 1%'])
      expect(await check(line, { PROMETHEUS }).verdict).toMatch(verdict)
  })

  test('prometheus-query prints one number, and refuses several', async () => {
    expect(await check('prometheus-query up+1').verdict).toBe('passes: 2')
    expect(await check('prometheus-query calls_total').verdict).toContain('fails: the query returns several series')
  })

  test.each([
    ['healthy', { passes: 1 }],
    ['idle', { passes: 1 }],
    ['suffering', { passes: 0, message: expect.stringMatching(/the query gives 0\.0[45]\d*, it should be Below/) }],
    ['mistyped', { passes: 0, message: expect.stringContaining('the query gives no data') }],
  ])("the operator's example, for a service that is %s", async (service, result) => {
    const checks: NodeHealthCheck[] = parse(readFromRoot('examples/health-checks.yaml')).spec.healthChecks
    const errors = checks.find(({ name }) => name === 'errors')!
    const { query, is, value } = errors.prometheus!
    const prometheus = { url, query: query.replaceAll('"shop"', `"${service}"`), is, value }
    expect(await createHealthWorld().settled({ ...errors, prometheus })).toMatchObject(result)
  })

  test("the operator's part of the guide rolls nodes with both checks", { timeout: 300_000 }, async () => {
    await using stack = new AsyncDisposableStack()
    const { kobe, patchSpec } = await startFastDemo(stack)
    await patchSpec({ pace: { soakTime: '2s' } })
    const here = (line: string) => line.replace(/\bprod\b/, 'demo').replace(/http:\/\/prometheus-operated\S+/, url)
    const blocks = blocksOf('docs/guides/stop-when-service-suffers.md')
      .filter(({ heading }) => heading === 'Give the operator the same checks')
      .map((block) => ({ ...block, lines: block.lines.map(here), output: block.output?.map(here) ?? [] }))
    expect(blocks).toHaveLength(3)
    const env = { ...kobe.env, PATH: TOOL_PATH, KUBECONFIG: kobe.hostKubeconfig }
    await followGuide(blocks, { cwd: kobe.dir, env, timeoutMs: 240_000 })
  })
})
