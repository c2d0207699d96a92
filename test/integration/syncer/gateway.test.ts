/** A guest's Ingresses as HTTPRoutes. No Gateway controller runs, so the test writes what one would. */
import { expect, test } from 'vitest'
import { EVENTS, SERVICES } from '../../../src/api/builtin/core.ts'
import { HTTP_ROUTES } from '../../../src/api/builtin/gateway.ts'
import { INGRESSES } from '../../../src/api/builtin/networking.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { startSyncerFeatures } from '../../support/harness/syncer-features.ts'
import { until } from '../../support/run.ts'

const GATEWAY = { name: 'public', namespace: 'edge', sectionName: 'https' }
const SHOP = { namespace: 'default', name: 'shop' }
const rule = (host: string, paths: string[], pathType = 'Prefix') => ({
  host,
  http: {
    paths: paths.map((path) => ({ path, pathType, backend: { service: { name: 'web', port: { name: 'http' } } } })),
  },
})

test("routes follow the Ingress, and never have another member's name", { timeout: 180_000 }, async () => {
  await using cleanup = new AsyncDisposableStack()
  const { guest, host, name } = await startSyncerFeatures('embedded', cleanup, GATEWAY)
  const routes = (count: number) =>
    until(`the host has ${count} routes`, async () => {
      const { items } = await host.list(HTTP_ROUTES)
      return items.length === count ? items : undefined
    })
  const setRules = (rules: object[]) => guest.patch(INGRESSES, SHOP, { type: 'merge', body: { spec: { rules } } })
  const address = async () => (await guest.get(INGRESSES, SHOP)).status?.loadBalancer?.ingress
  const hasEvent = (wanted: string) =>
    until(wanted, async () => (await guest.list(EVENTS)).items.some(({ reason }) => reason === wanted))

  const spec = { selector: { app: 'web' }, ports: [{ name: 'http', port: 8080 }] }
  await guest.create(SERVICES, { metadata: { ...SHOP, name: 'web' }, spec })
  await guest.create(INGRESSES, { metadata: SHOP, spec: { rules: [rule(name, ['/health'], 'Exact')] } })
  const backend = await until('the backend exists', async () =>
    (await host.list(SERVICES)).items.find(({ metadata }) => metadata.name.endsWith('-ingress')),
  )
  await expect
    .poll(async () => (await routes(1))[0]?.spec, { timeout: 60_000 })
    .toMatchObject({
      parentRefs: [GATEWAY],
      hostnames: [name],
      rules: [
        {
          matches: [{ path: { type: 'Exact', value: '/health' } }],
          backendRefs: [{ name: backend.metadata.name, port: 8080 }],
        },
      ],
    })
  expect([(await host.list(INGRESSES)).items, await address()]).toEqual([[], undefined])

  const [route] = await routes(1)
  const answer = (status: string) =>
    host.patch(HTTP_ROUTES, refOf(route!), {
      type: 'merge',
      body: { status: { parents: [{ conditions: [{ type: 'Accepted', status, reason: 'Any' }] }] } },
    })
  await answer('False')
  await hasEvent('NotAccepted')
  await answer('True')
  expect(await until('the Ingress has an address', address)).toEqual([{ hostname: name }])

  const many = Array.from({ length: 17 }, (_, index) => `/${index}`)
  await setRules([rule(name, ['/']), rule(`api-${name}`, many)])
  const names = (await routes(3)).flatMap(({ spec }) => (spec as { hostnames: string[] }).hostnames)
  expect(names.sort()).toEqual([`api-${name}`, `api-${name}`, name].sort())

  await setRules([rule(name, ['/']), rule('other.example.test', ['/'])])
  await Promise.all([routes(0), hasEvent('Refused')])
  await setRules([rule(name, ['/'])])
  await routes(1)
  await guest.delete(INGRESSES, SHOP)
  await routes(0)
})
