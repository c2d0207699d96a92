/** The alerts, judged by promtool, and how the chart renders them and the dashboards. */
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { parse, parseAllDocuments } from 'yaml'
import { promtoolPath } from '../../../scripts/assets/prometheus.ts'
import { CHART, helm, NAMESPACE } from '../../support/harness/helm.ts'
import { blocksOf, readFromRoot } from '../../support/harness/manual.ts'
import { needs } from '../../support/needs.ts'
import { ok } from '../../support/run.ts'
import { DASHBOARDS, RULE_FILE, RULES, rulesOf } from './monitoring.ts'
import { inputSeries, MINUTES, SCENARIOS, type Scenario } from './scenarios.ts'

const PAGE = 'docs/reference/alerts.md'
const [STACK_VALUES, PLAIN_CONFIG] = blocksOf(PAGE).map(({ lines }) => lines.join('\n'))

const dir = mkdtempSync(join(tmpdir(), 'kobe-alerts-'))
afterAll(() => rmSync(dir, { recursive: true, force: true }))

function save(content: string | object): string {
  const file = join(dir, `${crypto.randomUUID()}.yaml`)
  writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content))
  return file
}
const promtool = (...args: string[]) => ok(promtoolPath(), args)

test.each(RULES)('$alert has a runbook and both kinds of scenario', ({ alert, labels, annotations }) => {
  expect(annotations['runbook_url']).toBe(`${PAGE}#${alert.toLowerCase()}`)
  expect(readFromRoot(PAGE).toLowerCase()).toContain(`### ${alert.toLowerCase()}\n\n${labels['severity']}.`)
  expect(SCENARIOS[alert]?.fires.length).toBeGreaterThan(0)
  expect(SCENARIOS[alert]?.silent.length).toBeGreaterThan(0)
})

describe.runIf(needs('promtool')).each(Object.entries(SCENARIOS))('%s', (alert, { fires, silent }) => {
  function judge(scenario: Scenario, expected: object[]): Promise<string> {
    const firing = 'ALERTS{alertstate="firing"}'
    const checks = [firing, `count_over_time(${firing}[2h])`].map((alerts) => ({
      expr: `count by (alertname) (${alerts})`,
      eval_time: `${MINUTES}m`,
      exp_samples: expected,
    }))
    const tests = [{ interval: '1m', input_series: inputSeries(scenario), promql_expr_test: checks }]
    return promtool('test', 'rules', save({ rule_files: [RULE_FILE], evaluation_interval: '1m', tests }))
  }

  test.each(fires)('fires when $when', async (scenario) => {
    expect(await judge(scenario, [{ labels: `{alertname="${alert}"}`, value: 1 }])).toContain('SUCCESS')
  })

  test.each(silent)('stays silent when $when', async (scenario) => {
    expect(await judge(scenario, [])).toContain('SUCCESS')
  })
})

test.runIf(needs('promtool'))('the alert about an addon names the pod and the reason', async () => {
  const alertname = 'KobeAddonNotStarted'
  const description =
    'Deployment shop/web of addon shop does not start: pod web-2: ImagePullBackOff. Run `kobe explain pool ci`.'
  const expected = {
    exp_labels: { job: 'kobe', namespace: NAMESPACE, profile: 'ci', severity: 'warning' },
    exp_annotations: { ...RULES.find(({ alert }) => alert === alertname)!.annotations, description },
  }
  const alert_rule_test = [{ eval_time: `${MINUTES}m`, alertname, exp_alerts: [expected] }]
  const tests = [{ interval: '1m', input_series: inputSeries(SCENARIOS[alertname]!.fires[0]!), alert_rule_test }]
  const file = save({ rule_files: [RULE_FILE], evaluation_interval: '1m', tests })
  expect(await promtool('test', 'rules', file)).toContain('SUCCESS')
})

test.runIf(needs('promtool')).each([
  { dimension: 'leased', value: 9, fires: true },
  { dimension: 'leased', value: 8, fires: false },
  { dimension: 'ready', value: 1, fires: true },
  { dimension: 'ready', value: 2, fires: false },
])("the manual's early warning with $value $dimension members fires: $fires", async ({ dimension, value, fires }) => {
  const size = (name: string) => `kobe_pool_size{profile="ci",dimension="${name}"}`
  const rule = new RegExp(`\\| \`(kobe_pool_size\\{dimension="${dimension}"\\}.*)\` \\|`).exec(readFromRoot(PAGE))?.[1]
  const series = { [size('max')]: 10, [size('min')]: 4, [size(dimension)]: value }
  const exp_samples = fires ? [{ labels: '{profile="ci"}', value }] : []
  const promql_expr_test = [{ expr: `sum by (profile) (${rule})`, eval_time: `${MINUTES}m`, exp_samples }]
  const tests = [{ interval: '1m', input_series: inputSeries({ when: 'a pool is in use', series }), promql_expr_test }]
  expect(rule).toBeDefined()
  expect(await promtool('test', 'rules', save({ evaluation_interval: '1m', tests }))).toContain('SUCCESS')
})

describe.runIf(needs('kubectl', 'promtool'))('the installation', () => {
  async function render(...args: string[]) {
    const base = '--set=image.repository=kobe,crds.enabled=false'
    const text = await helm(save(''), 'template', 'kobe', CHART, base, ...args)
    const objects = parseAllDocuments(text).map((document) => document.toJS())
    return {
      rule: objects.find((object) => object?.kind === 'PrometheusRule'),
      maps: objects.filter((object) => object?.metadata.labels?.grafana_dashboard === '1'),
    }
  }

  test('has no alerts or dashboards by default, or with the values of an earlier chart', async () => {
    expect(await render()).toEqual({ rule: undefined, maps: [] })
    expect(await render('--set=prometheusRule=null,grafanaDashboards=null')).toEqual({ rule: undefined, maps: [] })
  })

  test('gives kube-prometheus-stack the rules and dashboards of the files', async () => {
    const { rule, maps } = await render(`--values=${save(STACK_VALUES!)}`)
    expect(rule.metadata.labels.release).toBe('kube-prometheus-stack')
    expect(rulesOf(rule.spec)).toMatchObject(RULES)
    expect(rulesOf(rule.spec)[0]).toMatchObject({ alert: 'KobeDown', labels: { namespace: NAMESPACE } })
    expect(await promtool('check', 'rules', save(rule.spec))).toContain(`${RULES.length} rules found`)
    expect(maps.map(({ data }, index) => JSON.parse(data[`${DASHBOARDS[index]?.uid}.json`]))).toEqual(DASHBOARDS)
  })

  test('labels, links and leaves out alerts as asked, and refuses an unknown name', async () => {
    const runbookUrl = 'https://wiki.example.com/kobe'
    const disabled = RULES.slice(0, -1).map(({ alert }) => alert)
    const prometheusRule = { enabled: true, alertLabels: { team: 'platform' }, disabled, runbookUrl }
    const { rule } = await render(`--values=${save({ prometheusRule })}`)
    const labels = { severity: 'warning', team: 'platform' }
    const annotations = { runbook_url: `${runbookUrl}#kobenodeworkblocked` }
    expect(rule.spec.groups).toMatchObject([{ rules: [{ labels, annotations }] }])
    await expect(render('--set=prometheusRule.disabled={KobeDwon}')).rejects.toThrow('KobeDown')
  })

  test('without the Prometheus Operator has a valid configuration', async () => {
    copyFileSync(RULE_FILE, join(dir, 'alerts.yaml'))
    for (const name of ['ca.crt', 'token']) writeFileSync(join(dir, name), '')
    const config = parse(PLAIN_CONFIG!)
    // Debian builds promtool without discovery through Kubernetes.
    config.scrape_configs[0].kubernetes_sd_configs = undefined
    expect(await promtool('check', 'config', save(config))).toContain(`${RULES.length} rules found`)
  })
})
