/** The chart's values, judged by Helm and by a real API server that enforces Pod Security `restricted`. */
import { globSync, readFileSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { parse } from 'yaml'
import { isRecord } from '../../../src/base/is-record.ts'
import { ADMIN_RULE } from '../../../src/cli/local-kobe/seed.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { KOBE_VERSION } from '../../../src/version.ts'
import { SkippingClock } from '../../support/fakes/skipping-clock.ts'
import { CHART, deployChart, helm, NAMESPACE } from '../../support/harness/helm.ts'
import { createHttpWorld } from '../../support/harness/http-world.ts'
import { createTestKobe } from '../../support/harness/kobe.ts'
import { type RealPair, startRealPair } from '../../support/harness/real-pair.ts'
import { shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { eventually, kubectl, ROOT } from '../../support/run.ts'
import { commandsUnder, guideEnvironment, openCrd } from './support.ts'

const read = (file: string) => parse(readFileSync(join(CHART, file), 'utf8'))
const DEFAULTS = read('values.yaml')
const VALUE_FILES = globSync('ci/*.yaml', { cwd: CHART })

interface Schema {
  readonly properties?: Record<string, Schema>
}
const pathsOf = ({ properties }: Schema, path: string[] = []): string[][] =>
  properties ? Object.entries(properties).flatMap(([key, child]) => pathsOf(child, [...path, key])) : [path]
const at = (values: unknown, path: readonly string[]): unknown =>
  path.reduce((value, key) => (isRecord(value) ? value[key] : undefined), values)
const DOCUMENTED = pathsOf(read('values.schema.json')).filter((path) => at(DEFAULTS, path) !== undefined)

/** A value also has an effect if the chart refuses to go without it. Any other failure of Helm proves nothing, and is thrown again. */
function refusalOfChart(error: Error): string {
  if (/^Error: execution error at \(kobe\/templates\//m.test(error.message)) return error.message
  throw error
}

test('the files in ci/ set every documented value', () => {
  const files = VALUE_FILES.map(read)
  expect(DOCUMENTED.filter((path) => files.every((values) => at(values, path) === undefined))).toEqual([])
})

test('the chart has the version of Kobe, and its admin the rights of the local one', () => {
  expect(read('Chart.yaml')).toMatchObject({ version: KOBE_VERSION, appVersion: KOBE_VERSION })
  expect(DEFAULTS.admin.rules).toEqual([ADMIN_RULE])
})

describe.runIf(needs('kubectl', 'kubernetes'))('the chart on a real API server', () => {
  let host: RealPair
  const ask = (line: string, input = '') => kubectl(host.kubeconfigPath, line.split(' '), input ? { input } : {})
  const render = (...args: string[]) => helm(host.kubeconfigPath, 'template', 'kobe', CHART, ...args)

  beforeAll(async () => {
    host = await startRealPair()
    const level = {
      'pod-security.kubernetes.io/enforce': 'restricted',
      'pod-security.kubernetes.io/warn': 'restricted',
    }
    const items = [
      { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE, labels: level } },
      { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: 'default', namespace: NAMESPACE } },
      openCrd('cert-manager.io', 'Certificate'),
      openCrd('gateway.networking.k8s.io', 'HTTPRoute'),
      openCrd('gateway.networking.k8s.io', 'BackendTLSPolicy'),
      openCrd('monitoring.coreos.com', 'ServiceMonitor'),
      openCrd('monitoring.coreos.com', 'PrometheusRule'),
      // A dry run does not create the namespace that the next object needs.
      ...['guests', 'kobe-members'].map((name) => ({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })),
    ]
    await ask('apply -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  })
  afterAll(() => host.stop())

  test.each(VALUE_FILES)('%s passes helm lint and a server-side dry run without warnings', async (file) => {
    const values = `--values=${join(CHART, file)}`
    await helm(host.kubeconfigPath, 'lint', '--strict', CHART, values)
    const result = await ask('apply --server-side --dry-run=server --warnings-as-errors -f -', await render(values))
    expect(result).toContain('deployment.apps/kobe')
  })

  test.each(VALUE_FILES)('every value in %s has an effect', async (file) => {
    const values = read(file)
    // Rendering the CRDs takes most of the time.
    const base = [`--values=${join(CHART, file)}`, ...(values.crds ? [] : ['--set=crds.enabled=false'])]
    const rendered = await render(...base)
    const leaves = (value: unknown): unknown[] =>
      value instanceof Object ? Object.values(value).flatMap(leaves) : [value]
    for (const path of DOCUMENTED.filter((one) => at(values, one) !== undefined)) {
      const [name, value] = [path.join('.'), at(values, path)]
      if (isRecord(value)) for (const leaf of leaves(value)) expect(rendered, name).toContain(String(leaf))
      else {
        const reset = await render(...base, `--set-json=${name}=${JSON.stringify(at(DEFAULTS, path))}`).catch(
          refusalOfChart,
        )
        expect(reset === rendered, name).toBe(false)
      }
    }
  })

  test.each([
    ['image.repository=', 'No Kobe image is published'],
    ['replicas=3', "'replicas' not allowed"],
    ['resources.limit.memory=1Gi', "'limit' not allowed"],
    ['admin.rules[0].pool=ci', "'pool' not allowed"],
    ['publicUrl=http://kobe.example.com', 'does not match pattern'],
    ['ingress.enabled=true', 'publicUrl is required'],
    ['ingress.enabled=true,publicUrl=https://192.0.2.1', 'needs a host name'],
    ['gateway.name=public', 'needs a publicUrl'],
    ['tls.secretName=mine', 'must be set together'],
    ['rbac.reboot=true', 'needs rbac.nodes'],
    ['rbac.startFirst=true', 'needs rbac.nodes'],
    ['rbac.makeRoom=true', 'needs rbac.nodes'],
    ['rbac.clusterApi.namespaces=true', 'needs rbac.clusterApi.pools'],
    ['vkobe.ingress=true', 'vkobe.ingress needs vkobe.enabled'],
    ['diagnostics.s3.region=eu-west-1', 'need diagnostics.s3.url'],
    [`members.namespace=${NAMESPACE}`, 'must differ'],
  ])('%s is refused', async (setting, message) => {
    await expect(render('--set=image.repository=kobe', `--set=${setting}`)).rejects.toThrow(message)
  })

  test("the operator's egress includes the DNS of OpenShift, and on Cilium the API server", async () => {
    const limited =
      '--set=image.repository=kobe,crds.enabled=false,networkPolicy.enabled=true,networkPolicy.egress[0].ports[0].port=1'
    const policies = (...more: string[]) => render(limited, '--show-only=templates/network-policy.yaml', ...more)
    expect(await policies()).toMatch(/port: 5353.*openshift-dns/s)
    expect(await policies()).not.toContain('cilium')
    expect(await policies('--api-versions=cilium.io/v2/CiliumNetworkPolicy')).toContain('toEntities: [kube-apiserver]')
  })

  test('quiet streams outlast the default timeouts, unless the values say otherwise', async () => {
    const rendered = (name: string, values: string) =>
      render(
        `--set=image.repository=kobe,crds.enabled=false,publicUrl=https://kobe.example,${values}`,
        `--show-only=templates/${name}.yaml`,
      )
    expect(await rendered('service', 'service.type=LoadBalancer')).toContain('connection-idle-timeout: "3600"')
    expect(await rendered('gateway', 'gateway.name=public')).toContain('timeouts: {request: 0s}')
    expect(await rendered('gateway', 'gateway.name=public,gateway.timeouts=false')).not.toContain('timeouts')
  })

  test("vkobe members get the architecture of the operator's nodes", async () => {
    const settings =
      'image.repository=kobe,crds.enabled=false,vkobe.enabled=true,nodeSelector.kubernetes\\.io/arch=arm64'
    expect(await render(`--set=${settings}`)).toMatch(/name: KOBE_SYNC_ARCH\s+value: "arm64"/)
  })

  test('a single replica gets no disruption budget, and another namespace is used throughout', async () => {
    const rendered = await render('--namespace=123', '--set=image.repository=kobe,replicaCount=1,rbac.nodes=true')
    expect(rendered).not.toMatch(/kind: PodDisruptionBudget|namespace: "?kobe-system|namespace: 123/)
  })

  test('a frozen replica leaves the Service within 15 s, and one without the API server stays for a minute', async () => {
    const rendered = await render(
      '--set=image.repository=kobe,crds.enabled=false',
      '--show-only=templates/deployment.yaml',
    )
    const { httpGet, timeoutSeconds, failureThreshold } =
      parse(rendered).spec.template.spec.containers[0].readinessProbe
    expect(failureThreshold * timeoutSeconds).toBeLessThanOrEqual(15)
    const clock = new SkippingClock({ stepped: true })
    await using world = await createHttpWorld({ deps: { clock } })
    const probeAfter = async (ms: number, isApiUp: boolean) => {
      clock.skip(ms)
      world.kube.beforeCall = () => {
        if (!isApiUp) throw new KubeError('Unreachable', 'connection refused')
      }
      return (await world.app.inject(httpGet.path)).statusCode
    }
    const outage = async () => [
      await probeAfter(0, false),
      await probeAfter(59_000, false),
      await probeAfter(1000, false),
    ]
    expect(await outage()).toEqual([200, 200, 503])
    expect(await probeAfter(0, true)).toBe(200)
    expect(await outage()).toEqual([200, 200, 503])
  })

  test('the ServiceMonitor sends the token of /metrics, unless that route is open', async () => {
    const monitored = (...args: string[]) =>
      render('--set=image.repository=kobe,crds.enabled=false,serviceMonitor.enabled=true', ...args)
    const [closed, open] = [await monitored(), await monitored('--set=metrics.auth=false')]
    const signs = (text: string) => ['- --metrics-auth', 'kobe-metrics'].map((sign) => text.includes(sign))
    expect([signs(closed), signs(open)]).toEqual([
      [true, true],
      [false, false],
    ])
  })

  test('an Ingress gets a ServersTransport only where Traefik is installed', async () => {
    const values = '--set=image.repository=kobe,crds.enabled=false,ingress.enabled=true,publicUrl=https://example.com'
    expect(await render(values)).not.toContain('traefik')
    const rendered = await render(values, '--api-versions=traefik.io/v1alpha1/ServersTransport')
    expect(rendered).toContain('service.serverstransport: kobe-system-kobe@kubernetescrd')
    expect(rendered).toContain('kind: ServersTransport')
  })

  test.each(['service.annotations', 'ingress.annotations', 'serviceMonitor.labels', 'podLabels'])(
    '%s may be null',
    async (name) => {
      const values = [
        '--set=image.repository=kobe,crds.enabled=false,publicUrl=https://example.com',
        '--set=ingress.enabled=true,serviceMonitor.enabled=true',
      ]
      expect(await render(...values, `--set=${name}=null`)).toBe(await render(...values))
    },
  )

  test('it adopts an installation made with kubectl, and grants rights on nodes only when asked', async () => {
    const user = createTestKobe()
    onTestFinished(() => user.dispose())
    symlinkSync(join(ROOT, 'deploy'), join(user.dir, 'deploy'))
    const step = (heading: string) =>
      shellOk(user, commandsUnder('upgrading.md', heading), guideEnvironment(host.kubeconfigPath))
    const may = (what: string, answer: string) =>
      eventually(`the answer to "${what}" is ${answer}`, 30_000, async () => {
        const said = await ask(`auth can-i ${what} --as=system:serviceaccount:${NAMESPACE}:kobe-operator`).catch(String)
        return said.split('\n').includes(answer)
      })
    await ask(`apply -k ${ROOT}/deploy`)
    await ask(`wait crd --all --for=condition=Established`)
    await ask(`apply -f ${ROOT}/examples/pool-k3s.yaml`)
    await step('From an operator outside')
    expect(await ask('get clusterpools -A')).toContain('ci-k3s')
    await may('patch customresourcedefinitions', 'no')
    await may('patch nodes', 'no')
    await expect(ask(`apply -f ${ROOT}/examples/pool.yaml`)).rejects.toThrow('k3s')
    await deployChart(host.kubeconfigPath, 'rbac.nodes=true')
    await may('patch nodes', 'yes')
  })

  test('a second release is refused with the name of the first, even without CRDs', async () => {
    const values = '--set=image.repository=kobe,crds.enabled=false,members.enabled=false'
    const second = helm(host.kubeconfigPath, 'install', 'second', CHART, '--namespace=default', values)
    await expect(second).rejects.toThrow(
      'already installed as release kobe in namespace kobe-system; a cluster can have one',
    )
  })
})
