/** The guide to URLs and metrics, with Traefik and metrics-server on the host, and one lease of each control plane. In order. */
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { startJob } from '../../../e2e/action/github-runner.ts'
import { startMetricsServer, startTraefik } from '../../../e2e/install/neighbors.ts'
import type { AdminTarget } from '../../../e2e/install/support.ts'
import { enforcePolicies } from '../../../support/harness/policy-engine.ts'
import { ON_DEMAND, startVkobeWorld, TEST_MS, type VkobeWorld } from '../../../support/harness/vkobe/world.ts'
import { needs } from '../../../support/needs.ts'
import { kubectl } from '../../../support/run.ts'
import { say } from '../../../support/say.ts'
import {
  expectOwnNamesOnly,
  follow,
  type Guest,
  hostOf,
  open,
  POLL,
  publishByChart,
  publishByGuide,
  run,
  savePool,
  URL_GUIDE,
} from './url-guide.ts'

describe.runIf(
  needs('kubectl', 'cluster', 'control-plane-images', 'image', 'metrics-server', 'policy-engine', 'action-node'),
)('a URL and metrics for each lease', { timeout: TEST_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let world: VkobeWorld
  let stopMetrics: () => Promise<void>
  let vkobe: { ingress: object }
  const guests: Guest[] = []

  beforeAll(async () => {
    world = cleanup.adopt(await startVkobeWorld({ nodes: 1 }), (it) => it.dispose())
    await enforcePolicies(world.cluster)
    const publish = '--providers.kubernetesingress.ingressendpoint.ip=127.0.0.1'
    const traefik = cleanup.adopt(await startTraefik(world, publish), ({ stop }) => stop())
    stopMetrics = cleanup.adopt(await startMetricsServer(world), (stop) => stop())
    const spec = { controller: 'traefik.io/ingress-controller' }
    await world.apply({
      apiVersion: 'networking.k8s.io/v1',
      kind: 'IngressClass',
      metadata: { name: 'traefik' },
      spec,
    })
    vkobe = await savePool(world, URL_GUIDE, Number(new URL(traefik.url).port))
  }, TEST_MS)
  beforeEach(({ onTestFailed }) =>
    onTestFailed(async () => {
      for (const guest of guests) say(await run(guest, 'get events,ingresses,hpa -A').catch(String))
      say(await world.host('get', 'ingresses,services', '-A'))
      await world.report()
    }),
  )
  afterAll(() => cleanup.disposeAsync(), TEST_MS)

  test('the chart grants no right for them unless asked, and the pool says which value is missing', async () => {
    await world.makePool('light', { vkobe: { ...vkobe, controlPlane: 'embedded' }, maxClusters: 1 })
    const explained = () => world.kobe.cliOk('explain', 'pool', 'light', '-o', 'wide')
    await expect.poll(explained, POLL).toContain("Set the chart's value vkobe.ingress to true")
  })

  test('two leases answer under two names', async () => {
    await follow(world, URL_GUIDE, 'Create the pool')
    guests.push(await publishByGuide(world), await publishByChart(world, 'light'))
    for (const guest of guests) {
      await expect.poll(() => open(guest.url), POLL).toBe(`200 ${hostOf(guest)}`)
      await expect.poll(() => run(guest, 'get ingress web'), POLL).toContain('127.0.0.1')
      expect(await world.kobe.cliOk('list')).toContain(guest.url)
    }
    expect(guests[0]?.url).not.toBe(guests[1]?.url)
  })

  test("neither can take the other's name, but each can use a prefix of its own", async () => {
    await expectOwnNamesOnly(guests)
    expect(await world.host('get', 'ingresses', '-A', '-o=name')).not.toContain('theft')
  })

  test('kubectl top shows each guest its own pod', async () => {
    for (const guest of guests) {
      const pod = (await run(guest, 'get pods -o=jsonpath={.items[0].metadata.name}')).trim()
      const only = new RegExp(`^default +${pod} +\\d+m +\\d+Mi *\\n$`)
      await expect.poll(() => run(guest, 'top pods -A --no-headers'), POLL).toMatch(only)
      expect(await follow(world, URL_GUIDE, 'Read usage', { KUBECONFIG: guest.kubeconfigPath })).toMatch(
        /^node1 +\d+m/m,
      )
    }
  })

  test("an autoscaler adds a pod under upstream's control plane", async () => {
    const target = { type: 'AverageValue', averageValue: '1Ki' }
    const spec = {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
      maxReplicas: 2,
      metrics: [{ type: 'Resource', resource: { name: 'memory', target } }],
    }
    const autoscaler = {
      apiVersion: 'autoscaling/v2',
      kind: 'HorizontalPodAutoscaler',
      metadata: { name: 'web' },
      spec,
    }
    await kubectl(guests[0]!.kubeconfigPath, ['apply', '-f', '-'], { input: JSON.stringify(autoscaler) })
    await expect.poll(() => run(guests[0]!, 'get deployment web -o=jsonpath={.status.readyReplicas}'), POLL).toBe('2')
  })

  test("while the host's metrics-server is down, a guest says so and still deletes namespaces", async () => {
    await stopMetrics()
    for (const guest of guests) {
      const top = () => run(guest, 'top pods').catch(String)
      await expect.poll(top, POLL).toContain('the metrics API of the host cluster does not answer')
      await run(guest, 'create namespace brief')
      await run(guest, 'delete namespace brief --timeout=100s')
    }
    // The host cannot delete namespaces while its own APIService is dead.
    await world.host('delete', 'apiservice/v1beta1.metrics.k8s.io')
  })

  test('after a release, its name answers 404 and the other goes on', async () => {
    const [first, second] = guests as [Guest, Guest]
    for (const pool of ['preview', 'light']) await world.patchPool(pool, ON_DEMAND)
    await world.kobe.cliOk('release', first.id)
    await expect.poll(() => open(first.url), POLL).toMatch(/^404 /)
    expect(await open(second.url)).toBe(`200 ${hostOf(second)}`)
    await world.kobe.cliOk('release', second.id)
    await expect.poll(() => open(second.url), POLL).toMatch(/^404 /)
    await expect.poll(() => world.host('get', 'clusterrolebindings', '-o=name'), POLL).not.toContain('/vkobe-pool-')
  })

  test("the next lease gets a new name, which is in the Action's outputs", async () => {
    const secret = await world.host('get', 'secret/kobe-admin', '-o=jsonpath={.data.config\\.json}')
    const { targets } = JSON.parse(Buffer.from(secret, 'base64').toString())
    const { endpoint, token, ca_data: ca = '' }: AdminTarget = targets.kobe
    const { outputs, log } = await (await startJob()).use({ endpoint, token, ca, pool: 'light' })
    expect(outputs['host'], log).toMatch(/^pool-light-.*\.preview\.example\.com$/)
    expect(outputs['url']).toBe(`https://${outputs['host']}:${new URL(guests[0]!.url).port}`)
    expect(guests.map(hostOf)).not.toContain(outputs['host'])
  })
})
