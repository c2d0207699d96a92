/** The syncer between two real API servers: the webhook for Services, and its DNS answers beside those of CoreDNS. */
import { Resolver } from 'node:dns/promises'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest'
import { assetsDir } from '../../../../scripts/assets/kubernetes.ts'
import { SERVICES } from '../../../../src/api/builtin/core.ts'
import { ENDPOINT_SLICES, SERVICE_NAME_LABEL } from '../../../../src/api/builtin/networking.ts'
import { reverseName } from '../../../../src/core/dns/addresses.ts'
import { KubeError } from '../../../../src/kube/errors.ts'
import { servicesContract, untilRouted } from '../../../contract/syncer-services.ts'
import { hostOf, REAL_HOST } from '../../../support/harness/host-under-test.ts'
import { freePorts, startRealPair } from '../../../support/harness/real-pair.ts'
import { PORTS, SOON, type SyncerNetwork, startSyncerNetwork } from '../../../support/harness/syncer-network.ts'
import { needs } from '../../../support/needs.ts'
import { eventually, start } from '../../../support/run.ts'

describe.runIf(needs('kubernetes'))('the Services of a guest with a real API server', () => {
  let world: SyncerNetwork
  const ref = (name: string) => ({ namespace: 'default', name })
  beforeAll(async () => {
    world = await startSyncerNetwork(
      { ...REAL_HOST, start: startAsInMember },
      { policy: { serviceTypes: ['NodePort'] } },
    )
    // The API server learns of a webhook a moment after it is stored.
    const isCalled = async () => {
      const error = await world.create('probe', { ports: [] }).catch(String)
      return String(error).includes('the host refuses')
    }
    await eventually('the webhook is called', SOON.timeout, isCalled)
  }, 180_000)
  afterAll(() => world?.stop())

  it("answers a create with the host's cluster IP and node port, also for a generated name", async () => {
    const spec = { type: 'NodePort', ports: PORTS, selector: { app: 'a' } }
    const created = await world.guest.create(SERVICES, { metadata: { namespace: 'default', generateName: 'a-' }, spec })
    const hostCopy = await world.hostCopy(created.metadata.name)
    expect(created.metadata.name).toMatch(/^a-\w{5}$/)
    expect(hostCopy?.spec).toMatchObject({
      type: 'NodePort',
      clusterIP: created.spec?.clusterIP,
      ports: created.spec?.ports,
    })
  })

  it('refuses a second create as AlreadyExists, and leaves the host copy alone', async () => {
    await world.create('twice')
    await untilRouted(world, 'twice')
    const before = await world.hostCopy('twice')
    await expect(world.create('twice', { ports: [{ port: 9 }] })).rejects.toMatchObject({ code: 'AlreadyExists' })
    expect(await world.hostCopy('twice')).toEqual(before)
  })

  it('makes no host copy for a dry run, a headless Service or an ExternalName, until that needs an address', async () => {
    await world.guest.create(SERVICES, { metadata: ref('dry'), spec: { ports: PORTS } }, { dryRun: true })
    await world.create('bare', { clusterIP: 'None' })
    await world.create('alias', { type: 'ExternalName', externalName: 'example.test' })
    expect(await Promise.all(['dry', 'bare', 'alias'].map(world.hostCopy))).toEqual([undefined, undefined, undefined])
    const body = { spec: { type: 'ClusterIP', externalName: null } }
    const { spec } = await world.guest.patch(SERVICES, ref('alias'), { type: 'merge', body })
    expect((await world.hostCopy('alias'))?.spec?.clusterIP).toBe(spec?.clusterIP ?? 'an address')
  })

  it("refuses an address that the host has given away, and names the guest's Service", async () => {
    const { spec } = await world.host.create(SERVICES, { metadata: ref('hosts-own'), spec: { ports: PORTS } })
    await expect(world.create('late', { clusterIP: spec?.clusterIP ?? '' })).rejects.toMatchObject({
      code: 'Invalid',
      message: expect.stringMatching(/the host refuses this Service: Service "late" is invalid.*already allocated/),
    })
  })

  it("creates a Service although the host's quota is being written by others", async () => {
    const { create } = world.host
    onTestFinished(() => {
      world.host.create = create
    })
    const conflict = new KubeError('Conflict', 'Operation cannot be fulfilled on resourcequotas "kobe"', {
      status: 409,
    })
    let conflicts = 3
    world.host.create = (type, ...rest) =>
      type.plural === 'services' && conflicts-- > 0 ? Promise.reject(conflict) : create(type, ...rest)
    const { spec } = await world.create('counted')
    expect(conflicts).toBeLessThan(0)
    expect(await untilRouted(world, 'counted')).toBe(spec?.clusterIP)
  })

  it('keeps a Service routed that is deleted and created again at once', async () => {
    for (let round = 0; round < 10; round += 1) {
      await world.create('again')
      await world.guest.delete(SERVICES, ref('again'))
    }
    const { spec } = await world.create('again')
    expect(await untilRouted(world, 'again')).toBe(spec?.clusterIP)
  })

  it('answers DNS questions as CoreDNS does', async () => {
    const address = (await world.create('plain')).spec?.clusterIP ?? ''
    await world.create('set', { clusterIP: 'None' })
    await world.create('empty', { clusterIP: 'None' })
    await world.create('link', { type: 'ExternalName', externalName: 'plain.default.svc.cluster.local' })
    await world.guest.create(ENDPOINT_SLICES, {
      metadata: { ...ref('set-1'), labels: { [SERVICE_NAME_LABEL]: 'set' } },
      addressType: 'IPv4',
      ports: PORTS,
      endpoints: [
        { addresses: ['192.0.2.1'], hostname: 'set-0', conditions: { ready: true } },
        { addresses: ['192.0.2.2'], conditions: { ready: true } },
        { addresses: ['192.0.2.3'], hostname: 'set-2', conditions: { ready: false } },
      ],
    })
    const services = ['plain', 'PLAIN', 'set', 'set-0.set', '192-0-2-2.set', 'set-2.set', 'empty', 'link', 'absent']
    const ports = ['_http._tcp.plain', '_http._tcp.set', '_http._udp.plain', '_other._tcp.plain', 'plain', 'set']
    const questions = [
      ...services.flatMap((name) => ['A', 'AAAA'].map((type) => [`${name}.default.svc.cluster.local`, type])),
      ...ports.map((name) => [`${name}.default.svc.cluster.local`, 'SRV']),
      ...[address, '192.0.2.1'].map((one) => [reverseName(one) ?? '', 'PTR']),
      ['link.default.svc.cluster.local', 'CNAME'],
      ['192-0-2-9.default.pod.cluster.local', 'A'],
      ['default.svc.cluster.local', 'A'],
      ['absent.svc.cluster.local', 'A'],
      ['dns-version.cluster.local', 'TXT'],
    ]
    const expected = await answers(await startCoreDns(world), questions)
    expect(expected['plain.default.svc.cluster.local A']).toEqual([`"${address}"`])
    await expect.poll(() => answers(world.resolver, questions), SOON).toEqual(expected)
  })

  servicesContract(() => world)
})

async function startAsInMember() {
  const { url, kubeconfigPath, stop } = await startRealPair({ flags: ['--endpoint-reconciler-type=none'] })
  return hostOf(url, await readFile(kubeconfigPath, 'utf8'), stop)
}

async function answers(resolver: Resolver, questions: string[][]): Promise<Record<string, unknown>> {
  const ask = async ([name = '', type = '']: string[]) => {
    const records = await resolver.resolve(name, type).then(
      (found) => (found as unknown[]).map((record) => JSON.stringify(record)).sort(),
      // Node reports an answer that holds only an alias in either way.
      (error: { code: string }) => (error.code === 'ENODATA' ? [] : error.code),
    )
    return [`${name} ${type}`, records]
  }
  return Object.fromEntries(await Promise.all(questions.map(ask)))
}

async function startCoreDns({ dir, guestKubeconfig }: SyncerNetwork): Promise<Resolver> {
  const [port] = await freePorts()
  await writeFile(join(dir, 'guest.yaml'), guestKubeconfig)
  const context = /^current-context: (.+)$/m.exec(guestKubeconfig)?.[1]
  const plugin = `kubernetes cluster.local in-addr.arpa {\n kubeconfig guest.yaml ${context}\n pods insecure\n}`
  await writeFile(join(dir, 'Corefile'), `.:${port} {\n bind 127.0.0.1\n ${plugin}\n}\n`)
  const coreDns = start(join(assetsDir() ?? '', 'coredns'), [], { cwd: dir })
  onTestFinished(async () => {
    coreDns.child.kill('SIGKILL')
    await coreDns.exited
  })
  await expect.poll(coreDns.output, SOON).toContain('CoreDNS-')
  const resolver = new Resolver()
  resolver.setServers([`127.0.0.1:${port}`])
  return resolver
}
