/** A real Prometheus scrapes two replicas that have served leases and rolled a node, and runs every query of the chart. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { prometheusPath } from '../../../scripts/assets/prometheus.ts'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { withClusterPoolDefaults } from '../../../src/api/v1alpha1/defaults.ts'
import { CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import { createApi } from '../../../src/client/api.ts'
import type { ClientFile } from '../../../src/client/target.ts'
import { freezeName, renderFreeze } from '../../../src/core/nodes/state/freeze.ts'
import { DEMO, type FastDemo, PATIENCE_MS, startFastDemo } from '../../support/harness/fast-demo.ts'
import { freePorts } from '../../support/harness/real-pair.ts'
import { needs } from '../../support/needs.ts'
import { NODE, ROOT, type Running, start, until } from '../../support/run.ts'
import { DASHBOARDS, RULE_FILE, RULES } from './monitoring.ts'

interface Sample {
  readonly metric: Readonly<Record<string, string>>
  readonly value: readonly [number, string]
}

interface RuleState {
  readonly health: string
  readonly alerts: readonly { readonly labels: object; readonly annotations: object }[]
}

const PATIENTLY = { timeout: PATIENCE_MS, interval: 200 }
const VARIABLES: Readonly<Record<string, string>> = {
  job: 'kobe',
  profile: '.+',
  managed_cluster: '.+',
  __rate_interval: '5m',
}
const withVariables = (query: string) => query.replace(/\$(\w+)/g, (text, name) => VARIABLES[name] ?? text)
const PANELS = DASHBOARDS.flatMap(({ panels }) => panels)
const TARGETS = PANELS.flatMap(({ targets }) => targets)

/** Returns one selector for each alternative of a matcher, so that a misspelt one is noticed. */
function alternatives(selector: string): string[] {
  const [matcher, choices] = /[=!]~"(\w+(?:\|\w+)+)"/.exec(selector) ?? []
  return matcher === undefined ? [selector] : choices!.split('|').map((one) => selector.replace(matcher, `="${one}"`))
}

describe.runIf(needs('prometheus'))('two replicas in a real Prometheus', () => {
  const cleanup = new AsyncDisposableStack()
  let demo: FastDemo
  let url: string

  const launch = (program: string, args: string[]): Running =>
    cleanup.adopt(start(program, args, { cwd: demo.kobe.dir, env: demo.kobe.env }), async ({ child, exited }) => {
      child.kill('SIGKILL')
      await exited
    })

  async function ask<T>(path: string): Promise<T> {
    const response = await fetch(`${url}/api/v1/${path}`)
    if (!response.ok) throw new Error(`${path}: ${await response.text()}`)
    return ((await response.json()) as { data: T }).data
  }
  const query = async (expr: string) =>
    (await ask<{ result: Sample[] }>(`query?query=${encodeURIComponent(withVariables(expr))}`)).result
  const values = async (expr: string) => (await query(expr)).map(({ value }) => Number(value[1]))
  const panel = (name: string) => values(PANELS.find(({ title }) => title === name)!.targets[0]!.expr)
  const rules = async () => (await ask<{ groups: { rules: RuleState[] }[] }>('rules')).groups.flatMap((it) => it.rules)
  const alerts = async () => (await rules()).flatMap((rule) => rule.alerts)

  async function startFollower(): Promise<string> {
    const { hostKubeconfig, stateDir } = demo.kobe
    const flags = [`--kubeconfig=${hostKubeconfig}`, `--state-dir=${stateDir}`, '--https-port=0', '--http-port=0']
    const follower = launch(NODE, [join(ROOT, 'bin', 'kobe.js'), 'operator', '--no-install-crds', ...flags])
    return await until('the follower serves', () => /"http":"(http:[^"]+)"/.exec(follower.output())?.[1])
  }

  async function startPrometheus(endpoints: readonly string[]): Promise<void> {
    const targets = endpoints.map((endpoint) => new URL(endpoint).host)
    // Google's managed Prometheus gives every target the name of its own cluster.
    const labels = { namespace: DEMO.namespace, cluster: 'host' }
    const config = {
      global: { scrape_interval: '1s', evaluation_interval: '1s' },
      rule_files: [RULE_FILE],
      scrape_configs: [{ job_name: 'kobe', static_configs: [{ targets, labels }] }],
    }
    writeFileSync(join(demo.kobe.dir, 'prometheus.yml'), JSON.stringify(config))
    const address = `127.0.0.1:${(await freePorts())[0]}`
    const server = launch(prometheusPath(), [`--web.listen-address=${address}`])
    await until('Prometheus is ready', () => server.output().includes('Server is ready to receive web requests'))
    url = `http://${address}`
  }

  beforeAll(async () => {
    demo = await startFastDemo(cleanup)
    const { endpoint, token }: ClientFile = JSON.parse(readFileSync(join(demo.kobe.stateDir, 'client.json'), 'utf8'))
    const { spec } = parse(readFileSync(join(ROOT, 'examples', 'pool.yaml'), 'utf8'))
    const pool = { metadata: { ...DEMO, name: 'ci' }, spec: { size: 1, backend: spec.backend, cluster: spec.cluster } }
    await demo.client.create(
      CLUSTER_POOLS,
      withClusterPoolDefaults({ ...pool, spec: { ...pool.spec, maxClusters: 3 } }),
    )
    await demo.patchSpec({ healthChecks: [{ name: 'nodes', type: 'nodesReady' }] })
    const endpoints = [endpoint, await startFollower()]
    await startPrometheus(endpoints)
    for (const replica of endpoints) {
      const api = createApi({ endpoint: replica, token, source: 'the test' })
      await until('the replica knows the pool', () => api.call('getPool', { params: { name: 'ci' } }))
      await api.call('createLease', { body: { profile: 'ci' } })
    }
    expect((await demo.operate('node rollout demo --restart --node worker-1')).code).toBe(0)
    await until('one of two replicas leads', async () => (await values('kobe_leading')).sort().join() === '0,1')
  }, 240_000)
  afterAll(() => cleanup.disposeAsync())

  test('every series that an alert, a panel or a variable selects exists', async () => {
    const variables = DASHBOARDS.flatMap(({ templating }) => templating.list.map((variable) => variable.query))
    const selectors = [...[...RULES, ...TARGETS].map(({ expr }) => expr), ...variables]
      .flatMap((expr) => expr.match(/kobe_\w+(\{[^}]*\})?/g) ?? [])
      // A status has no series before its first response, and these replicas give no server error.
      .map((selector) => selector.replace('status=~"5.."', 'status=~"2.."'))
      .flatMap(alternatives)
    expect(selectors.length).toBeGreaterThan(RULES.length + TARGETS.length)
    for (const selector of new Set(selectors)) {
      await expect.poll(() => query(selector), { ...PATIENTLY, message: selector }).not.toEqual([])
    }
  })

  test('every panel has data, with the labels of its legend and none of a replica', async () => {
    for (const { expr, legendFormat } of TARGETS) {
      const samples = await until(expr, async () => (await query(expr)).at(0))
      expect(Object.keys(samples.metric).sort(), expr).toEqual((legendFormat.match(/(?<={{)\w+/g) ?? []).sort())
    }
  })

  test('panels tell managed clusters apart although the collector has taken the label `cluster`', async () => {
    const { expr } = PANELS.find(({ title }) => title === 'Waiting nodes')!.targets[0]!
    expect((await query(expr)).map(({ metric }) => Object.values(metric))).toEqual([['demo']])
    expect(await query('{exported_cluster!="", managed_cluster=""}')).toEqual([])
  })

  test('nothing is counted twice', async () => {
    const shown = async () => ({
      leased: await panel('Leased'),
      nodes: await panel('Nodes'),
      created: await values('sum(kobe_claims_total{event="created"})'),
      bound: await values('sum(kobe_claims_total{event="bound"})'),
      rollouts: await values('sum(kobe_node_operations_ended_total)'),
    })
    const nodes = [demo.nodes.list().length]
    await expect.poll(shown, PATIENTLY).toEqual({ leased: [2], nodes, created: [2], bound: [2], rollouts: [1] })
    const ofFollower =
      '{__name__=~"kobe_(pool|queue|upgrade|cluster|node_operations).*"} and on (instance) kobe_leading == 0'
    expect(await query(ofFollower)).toEqual([])
  })

  test('no alert is pending until Kobe freezes the cluster; a freeze by a person does not count', async () => {
    const cluster = await demo.cluster()
    const freeze = (origin: 'freeze' | 'autofreeze') =>
      demo.client.create(CONFIG_MAPS, renderFreeze(cluster, { name: freezeName(cluster, origin), reason: 'latency' }))
    await freeze('freeze')
    await until('the freeze is in the status', async () => (await demo.cluster()).status?.freezes?.length)
    const since = Date.now() / 1000 + 1
    await until('a later scrape', async () => (await values(`timestamp(kobe_cluster_auto_frozen) > ${since}`)).length)
    expect(await panel('Frozen by Kobe')).toEqual([0])
    await expect.poll(async () => (await rules()).map(({ health }) => health), PATIENTLY).toEqual(RULES.map(() => 'ok'))
    await expect.poll(alerts, PATIENTLY).toEqual([])

    await freeze('autofreeze')
    const labels = {
      alertname: 'KobeRolloutFrozen',
      cluster: 'host',
      managed_cluster: 'demo',
      namespace: DEMO.namespace,
    }
    const annotations = { description: expect.stringContaining('`kobe node explain demo`') }
    await expect.poll(alerts, PATIENTLY).toMatchObject([{ labels, annotations }])
  })
})
