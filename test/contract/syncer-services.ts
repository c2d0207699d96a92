/** What the syncer does for Services, whether or not the guest's API server calls its webhook. */
import { expect, it } from 'vitest'
import { ENDPOINTS, EVENTS, SERVICES } from '../../src/api/builtin/core.ts'
import { MUTATING_WEBHOOKS } from '../../src/api/builtin/extensions.ts'
import { ENDPOINT_SLICES, SERVICE_NAME_LABEL } from '../../src/api/builtin/networking.ts'
import { hostLabels } from '../../src/core/sync/labels.ts'
import { WEBHOOK_NAME } from '../../src/core/sync/services/admission.ts'
import { getIfPresent } from '../../src/kube/get-if-present.ts'
import { hostCopyRef, SOON, type SyncerNetwork } from '../support/harness/syncer-network.ts'

const ref = (name: string) => ({ namespace: 'default', name })

export async function untilRouted(world: SyncerNetwork, name: string): Promise<string> {
  let address: string | undefined
  const isRouted = async () => {
    const hostCopy = await world.hostCopy(name)
    const service = await world.service(name)
    address = service?.spec?.clusterIP
    const isBound = Object.values(hostCopy?.metadata.annotations ?? {}).includes(service?.metadata.uid ?? 'none')
    return isBound && address !== undefined && address === hostCopy?.spec?.clusterIP
  }
  await expect.poll(isRouted, SOON).toBe(true)
  return address ?? ''
}

async function reasonsOf({ guest }: SyncerNetwork, name: string): Promise<string[]> {
  const { items } = await guest.list(EVENTS, { namespace: 'default' })
  return [...new Set(items.flatMap((one) => (one.involvedObject.name === name ? (one.reason ?? []) : [])))].sort()
}

export function servicesContract(world: () => SyncerNetwork): void {
  hostCopies(world)
  repairs(world)
  builtIns(world)
}

function hostCopies(world: () => SyncerNetwork): void {
  const patch = (name: string, spec: object) =>
    world().guest.patch(SERVICES, ref(name), { type: 'merge', body: { spec } })

  it('gives a Service a host copy that follows it and goes with it', async () => {
    await world().create('web')
    await untilRouted(world(), 'web')
    await patch('web', { selector: { app: null, tier: 'front' }, ports: [{ port: 81, targetPort: 'http' }] })
    const spec = async () => (await world().hostCopy('web'))?.spec
    await expect.poll(spec, SOON).toMatchObject({ ports: [{ port: 81, targetPort: 'http' }] })
    expect((await spec())?.selector).toEqual(hostLabels('default', { tier: 'front' }))
    await world().guest.delete(SERVICES, ref('web'))
    await expect.poll(spec, SOON).toBeUndefined()
  })

  it('keeps a LoadBalancer and its external addresses inside the cluster, and says so', async () => {
    await world().create('balanced', { type: 'LoadBalancer', externalIPs: ['192.0.2.1'] })
    const ip = await untilRouted(world(), 'balanced')
    const { spec } = (await world().hostCopy('balanced')) ?? {}
    expect([spec?.type, spec?.externalIPs, spec?.ports?.[0]?.nodePort]).toEqual(['ClusterIP', undefined, undefined])
    const status = async () => (await world().service('balanced'))?.status?.loadBalancer?.ingress
    await expect.poll(status, SOON).toMatchObject([{ ip }])
    const reasons = expect.arrayContaining(['FieldsIgnored', 'ServiceNotExposed'])
    await expect.poll(() => reasonsOf(world(), 'balanced'), SOON).toEqual(reasons)
  })

  it('copies the EndpointSlices of a Service only while it has no selector', async () => {
    await world().create('manual', { selector: {} })
    const address = await untilRouted(world(), 'manual')
    await world().guest.create(ENDPOINT_SLICES, {
      metadata: { ...ref('manual-1'), labels: { [SERVICE_NAME_LABEL]: 'manual' } },
      addressType: 'IPv4',
      endpoints: [{ addresses: ['192.0.2.7'] }],
    })
    const copy = () => getIfPresent(world().host, ENDPOINT_SLICES, hostCopyRef('manual-1'))
    await expect.poll(copy, SOON).toMatchObject({
      metadata: { labels: { [SERVICE_NAME_LABEL]: hostCopyRef('manual').name } },
      endpoints: [{ addresses: ['192.0.2.7'] }],
    })
    await patch('manual', { selector: { app: 'manual' } })
    await expect.poll(copy, SOON).toBeUndefined()
    await expect.poll(async () => (await world().hostCopy('manual'))?.spec?.selector, SOON).toBeDefined()
    expect(await untilRouted(world(), 'manual')).toBe(address)
  })
}

function repairs(world: () => SyncerNetwork): void {
  it('puts a host copy back at the same address when it is deleted on the host', async () => {
    await world().create('kept')
    const address = await untilRouted(world(), 'kept')
    await world().host.delete(SERVICES, hostCopyRef('kept'))
    expect(await untilRouted(world(), 'kept')).toBe(address)
  })

  it('moves a Service whose address the host has given away, and keeps the object', async () => {
    const { guest, host } = world()
    await world().create('moved')
    const taken = await untilRouted(world(), 'moved')
    const before = await guest.get(SERVICES, ref('moved'))
    await world().stopSyncer()
    await host.delete(SERVICES, hostCopyRef('moved'))
    await host.create(SERVICES, { metadata: ref('other'), spec: { clusterIP: taken, ports: [{ port: 1 }] } })
    await world().startSyncer()
    const clusterIP = await untilRouted(world(), 'moved')
    const { metadata, spec } = await guest.get(SERVICES, ref('moved'))
    expect(clusterIP).not.toBe(taken)
    expect([metadata.uid, metadata.annotations]).toEqual([before.metadata.uid, undefined])
    expect(spec).toEqual({ ...before.spec, clusterIP, clusterIPs: [clusterIP] })
    await expect.poll(() => reasonsOf(world(), 'moved'), SOON).toEqual(['ClusterIPChanged'])
  })

  it('writes nothing after a restart', async () => {
    await world().stopSyncer()
    world().writes.length = 0
    await world().startSyncer()
    // The queue is in order, so this deletion is handled after all that was there.
    await world().guest.delete(SERVICES, ref('kept'))
    await expect.poll(() => world().hostCopy('kept'), SOON).toBeUndefined()
    expect(world().writes).toEqual(['delete services'])
  })
}

function builtIns(world: () => SyncerNetwork): void {
  it.each([
    ['default', 'kubernetes', 'apiIp'],
    ['kube-system', 'kube-dns', 'dnsIp'],
  ] as const)("shows the member's address in %s/%s, also after it is deleted", async (namespace, name, setting) => {
    const { guest, settings } = world()
    const addresses = async () => [
      (await getIfPresent(guest, SERVICES, { namespace, name }))?.spec?.clusterIP,
      (await getIfPresent(guest, ENDPOINTS, { namespace, name }))?.subsets?.[0]?.addresses,
      (await getIfPresent(guest, ENDPOINT_SLICES, { namespace, name }))?.endpoints?.[0]?.addresses,
    ]
    const ip = settings[setting]
    expect(await addresses()).toEqual([ip, [{ ip }], [ip]])
    for (const type of [ENDPOINTS, ENDPOINT_SLICES, SERVICES])
      await guest.delete<never>(type as never, { namespace, name })
    await expect.poll(addresses, SOON).toEqual([ip, [{ ip }], [ip]])
  })

  it('puts its webhook back when it is changed or deleted', async () => {
    const { guest } = world()
    const name = { name: WEBHOOK_NAME }
    const webhooks = async () => (await getIfPresent(guest, MUTATING_WEBHOOKS, name))?.webhooks
    const before = await webhooks()
    expect(before).toHaveLength(1)
    await guest.patch(MUTATING_WEBHOOKS, name, { type: 'merge', body: { webhooks: [] } })
    await expect.poll(webhooks, SOON).toEqual(before)
    await guest.delete(MUTATING_WEBHOOKS, name)
    await expect.poll(webhooks, SOON).toEqual(before)
  })
}
