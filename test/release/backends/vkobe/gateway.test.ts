/** The guide to Gateways, with Traefik as the controller, and one lease of each control plane. In order. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { createPki, type Pki } from '../../../../src/pki/index.ts'
import { startTraefik } from '../../../e2e/install/neighbors.ts'
import { type AdminTarget, callApi, openCrd } from '../../../e2e/install/support.ts'
import { ON_DEMAND, startVkobeWorld, TEST_MS, type VkobeWorld } from '../../../support/harness/vkobe/world.ts'
import { needs } from '../../../support/needs.ts'
import { say } from '../../../support/say.ts'
import {
  expectOwnNamesOnly,
  fileUnder,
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

const GUIDE = 'docs/guides/vkobe-gateway.md'
const GROUP = 'gateway.networking.k8s.io'
const KOBE_HOST = 'kobe.example.com'

/** Traefik serves nothing until it can list all of these. */
const KINDS = ['GatewayClass', 'Gateway', 'HTTPRoute', 'GRPCRoute', 'TLSRoute', 'ReferenceGrant', 'BackendTLSPolicy']

function crdOf(kind: string) {
  const { spec, ...crd } = openCrd(GROUP, kind, kind === 'ReferenceGrant' ? 'v1beta1' : 'v1')
  const versions = spec.versions.map((version) => ({ ...version, subresources: { status: {} } }))
  return { ...crd, spec: { ...spec, versions, scope: kind === 'GatewayClass' ? 'Cluster' : 'Namespaced' } }
}

describe.runIf(needs('kubectl', 'cluster', 'control-plane-images', 'image', 'traefik', 'own-network'))(
  'a Gateway',
  { timeout: TEST_MS },
  () => {
    const cleanup = new AsyncDisposableStack()
    let world: VkobeWorld
    let pki: Pki
    let port: number
    let vkobe: object
    const guests: Guest[] = []
    const routedNames = async () =>
      (await world.host('get', 'httproutes', '-A', '-o=jsonpath={.items[*].spec.hostnames[*]}')).split(' ').sort()

    beforeAll(async () => {
      world = cleanup.adopt(await startVkobeWorld({ nodes: 1 }), (it) => it.dispose())
      await world.apply(...KINDS.map(crdOf))
      const traefik = cleanup.adopt(await startTraefik(world, '--providers.kubernetesgateway'), ({ stop }) => stop())
      port = Number(new URL(traefik.url).port)
      pki = await createPki({ hosts: ['*.preview.example.com', KOBE_HOST] })
      const stringData = { 'tls.crt': pki.servingCert, 'tls.key': pki.servingKey }
      const spec = { controllerName: 'traefik.io/gateway-controller' }
      await world.apply(
        { apiVersion: `${GROUP}/v1`, kind: 'GatewayClass', metadata: { name: 'traefik' }, spec },
        { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'edge' } },
        { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'preview-tls', namespace: 'edge' }, stringData },
      )
      const gateway = fileUnder(GUIDE, 'Create the Gateway')
      const previews = { ...gateway.spec.listeners[0], port }
      const forKobe = { ...previews, name: 'kobe', hostname: KOBE_HOST, allowedRoutes: { namespaces: { from: 'All' } } }
      gateway.spec.listeners = [previews, forKobe]
      writeFileSync(join(world.kobe.dir, 'gateway.yaml'), JSON.stringify(gateway))
      await follow(world, GUIDE, 'Create the Gateway')
      vkobe = await savePool(world, GUIDE, port)
    }, TEST_MS)
    beforeEach(({ onTestFailed }) =>
      onTestFailed(async () => {
        for (const guest of guests) say(await run(guest, 'get events,ingresses -A').catch(String))
        say(await world.host('get', 'gateways,httproutes,backendtlspolicies', '-A', '-o=yaml'))
        await world.report()
      }),
    )
    afterAll(() => cleanup.disposeAsync(), TEST_MS)

    test('the chart grants no right for routes unless asked, and the pool says which value is missing', async () => {
      await world.makePool('light', { vkobe: { ...vkobe, controlPlane: 'embedded' }, maxClusters: 1 })
      const explained = () => world.kobe.cliOk('explain', 'pool', 'light', '-o', 'wide')
      await expect.poll(explained, POLL).toContain("Set the chart's value vkobe.gateway to true")
    })

    test('two leases answer under two names', async () => {
      await follow(world, GUIDE, 'Create the pool')
      guests.push(await publishByGuide(world))
      await follow(world, GUIDE, 'Check that it works')
      guests.push(await publishByChart(world, 'light'))
      for (const guest of guests) {
        await expect.poll(() => open(guest.url), POLL).toBe(`200 ${hostOf(guest)}`)
        const address = () => run(guest, 'get ingress web -o=jsonpath={.status.loadBalancer.ingress[0].hostname}')
        await expect.poll(address, POLL).toBe(hostOf(guest))
      }
      expect(guests[0]?.url).not.toBe(guests[1]?.url)
      expect(await world.host('get', 'ingresses', '-A', '-o=name')).toBe('')
    })

    test("neither can take the other's name, but each can use a prefix of its own", async () => {
      await expectOwnNamesOnly(guests)
      expect(await routedNames()).toEqual(guests.flatMap((guest) => [hostOf(guest), `api-${hostOf(guest)}`]).sort())
    })

    test('a release ends its routes, and those of the other lease go on', async () => {
      const [first, second] = guests as [Guest, Guest]
      await world.patchPool('light', ON_DEMAND)
      await world.kobe.cliOk('release', second.id)
      await expect.poll(() => open(second.url), POLL).toMatch(/^404 /)
      expect(await open(first.url)).toBe(`200 ${hostOf(first)}`)
      await follow(world, URL_GUIDE, 'Clean up')
      await expect.poll(() => open(first.url), POLL).toMatch(/^404 /)
      await expect.poll(routedNames, POLL).toEqual([''])
    })

    test("the chart's route leads to Kobe itself", async () => {
      const gateway = ['gateway.name=public', 'gateway.namespace=edge', 'gateway.sectionName=kobe']
      await world.deploy('vkobe.gateway=true', `publicUrl=https://${KOBE_HOST}:${port}`, ...gateway)
      const secret = await world.host('get', 'secret/kobe-admin', '-o=jsonpath={.data.config\\.json}')
      const { token }: AdminTarget = JSON.parse(Buffer.from(secret, 'base64').toString()).targets.kobe
      const pools = () => callApi({ host: '127.0.0.1', port, name: KOBE_HOST, ca: pki.caCert, token })
      await expect.poll(pools, POLL).toContain('light')
      await follow(world, GUIDE, 'Clean up')
      // The certificate goes with the Gateway, so this request does not check it. Kobe itself would answer 401.
      await expect.poll(() => open(`https://${KOBE_HOST}:${port}/v1/pools`), POLL).toMatch(/^404 /)
    })
  },
)
