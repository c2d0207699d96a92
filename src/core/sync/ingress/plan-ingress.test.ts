import { describe, expect, it } from 'vitest'
import { actionLines, hostCopyMeta, PLACE } from '../../../../test/support/fixtures/sync.ts'
import { meta } from '../../../../test/support/fixtures/workloads.ts'
import type { Service } from '../../../api/builtin/core.ts'
import type { Ingress } from '../../../api/builtin/networking.ts'
import { type ObservedIngress, planIngress, routesOf } from './plan-ingress.ts'

const OWN = 'pool-a-0-0123456789ab.example.test'
const settings = {
  ...{ host: OWN, className: 'public', tls: true, annotations: { 'example.test/login': 'on' } },
  ...{ allowedAnnotations: ['example.test/size', 'kubernetes.io/ingress.class'], ignoredAnnotations: ['certs.test/*'] },
}
const web: Service = { metadata: meta('web'), spec: { selector: { app: 'web' }, ports: [{ port: 80 }] } }
const backend = { service: { name: 'web', port: { number: 80 } } }
const rule = (host: string | undefined, path: object = {}) => ({
  ...(host && { host }),
  http: { paths: [{ path: '/', pathType: 'Prefix', backend, ...path }] },
})
const ingress = (spec: Ingress['spec'] = {}, annotations: Record<string, string> = {}): Ingress => ({
  metadata: meta('shop', { annotations }),
  spec: { rules: [rule(OWN)], ...spec },
})
const hostCopy = { metadata: hostCopyMeta(ingress()) }
const plan = (guest: Ingress | undefined, more: Partial<ObservedIngress> = {}) =>
  planIngress({
    guest,
    host: undefined,
    place: PLACE,
    settings,
    services: [web],
    backends: [],
    ownClasses: [],
    rivals: [],
    ...more,
  })

describe('an Ingress is refused, and its host copy removed', () => {
  it.each([
    'pool-a-1-ba9876543210.example.test',
    'example.test',
    '*.example.test',
    `*.${OWN}`,
    `www.${OWN}`,
    `www.api-${OWN}`,
    `x${OWN}`,
    `${OWN}.other.test`,
  ])('for the host %s, also beside its own', (host) => {
    const planned = plan(ingress({ rules: [rule(OWN), rule(host)] }), { host: hostCopy })
    expect(actionLines(planned)).toEqual(['Delete host Ingress'])
    expect(planned.notes).toMatchObject([
      { reason: 'Refused', message: expect.stringContaining(`${host}. Use the host ${OWN}`) },
    ])
  })

  it.each<[string, Ingress, Service?]>([
    ['every host', ingress({ rules: [rule(undefined)] })],
    ['a prefix of at most 41 characters', ingress({ rules: [rule(`${'a'.repeat(42)}-${OWN}`)] })],
    ['defaultBackend', ingress({ defaultBackend: backend })],
    ['annotations example.test/alias', ingress({}, { 'example.test/alias': 'other.example.test' })],
    ['A path may not', ingress({ rules: [rule(OWN, { path: '/`)||Host(`other' })] })],
    ['A path may not', ingress({ rules: [rule(OWN, { path: '/a"{' })] })],
    ['not Bucket', ingress({ rules: [rule(OWN, { backend: { resource: { kind: 'Bucket', name: 'b' } } })] })],
    ['web does not', ingress(), { ...web, spec: { ports: [{ port: 80 }] } }],
    ['web does not', ingress(), { ...web, spec: { ...web.spec, type: 'ExternalName', externalName: 'db.test' } }],
  ])('with a message that says "%s"', (text, guest, service = web) => {
    const planned = plan(guest, { host: hostCopy, services: [service] })
    expect(actionLines(planned)).toEqual(['Delete host Ingress'])
    expect(planned.notes).toMatchObject([{ reason: 'Refused', message: expect.stringContaining(text) }])
  })
})

describe('the host copy of an Ingress', () => {
  it.each([rule(`${'a'.repeat(41)}-${OWN}`), rule(OWN, { path: '/api(/|$)(.*)' })])('is created for %j', (one) => {
    expect(actionLines(plan(ingress({ rules: [one] })))).toEqual(['Create host Service', 'Create host Ingress'])
  })

  it("has the pool's class and annotations, the allowed ones of the guest, and no certificate", () => {
    const annotations = {
      ...{ 'example.test/size': '8m', 'example.test/login': 'off', 'certs.test/issuer': 'ca' },
      ...{ 'meta.helm.sh/release-name': 'shop', 'kubernetes.io/ingress.class': 'internal' },
      ...{ 'cert-manager.io/cluster-issuer': 'ca', 'kubernetes.io/tls-acme': 'true' },
    }
    const { actions, notes } = plan(ingress({ tls: [{ hosts: ['other.test'], secretName: 'mine' }] }, annotations))
    const { object } = actions[1] as { object: Ingress }
    const kept = { 'example.test/size': '8m', 'example.test/login': 'on' }
    expect(object.metadata.annotations).toEqual({ ...hostCopy.metadata.annotations, ...kept })
    expect([object.spec?.ingressClassName, object.spec?.tls]).toEqual(['public', [{ hosts: [OWN] }]])
    expect(notes).toMatchObject([{ reason: 'FieldsIgnored' }])
  })

  it("loses an annotation that the guest removes, and keeps those of the host's controller", () => {
    const annotations = { ...hostCopy.metadata.annotations, 'example.test/size': '8m', 'example.test/state': 'up' }
    const { actions } = plan(ingress(), { host: { metadata: { ...hostCopy.metadata, annotations } } })
    const wanted = { ...hostCopy.metadata.annotations, 'example.test/state': 'up', 'example.test/login': 'on' }
    expect(actions[1]).toHaveProperty('metadata.annotations', wanted)
  })

  it('waits for a missing Service, and says so', () => {
    const planned = plan(ingress(), { services: [] })
    expect([actionLines(planned), planned.notes]).toMatchObject([
      ['Create host Ingress'],
      [{ reason: 'ServiceMissing' }],
    ])
  })

  it.each([{ number: 81 }, { name: 'http' }])('says that its Service lacks the port %j', (port) => {
    const { notes } = plan(ingress({ rules: [rule(OWN, { backend: { service: { name: 'web', port } } })] }))
    const message = `The Service web has no port ${Object.values(port)}, so its paths do not answer.`
    expect(notes).toMatchObject([{ reason: 'ServiceMissing', message }])
  })

  it('names another Ingress with the same route, unless the host does not serve that', () => {
    const rivals = [
      { guest: { ...ingress(), metadata: meta('public') }, host: hostCopy },
      { guest: { ...ingress(), metadata: meta('refused') }, host: undefined },
    ]
    expect(plan(ingress(), { rivals }).notes).toMatchObject([
      { reason: 'RouteConflict', message: expect.stringContaining(`/public also claims ${OWN}/.`) },
    ])
  })

  it('is removed in silence when a controller of the guest takes over', () => {
    const planned = plan(ingress({ ingressClassName: 'own' }), { host: hostCopy, ownClasses: ['own'] })
    expect([actionLines(planned), planned.notes]).toEqual([['Delete host Ingress'], undefined])
  })

  it('takes its address with it then, but not one that this controller writes later', () => {
    const guest = {
      ...ingress({ ingressClassName: 'own' }),
      status: { loadBalancer: { ingress: [{ ip: '192.0.2.9' }] } },
    }
    const lines = [hostCopy, undefined].map((host) => actionLines(plan(guest, { host, ownClasses: ['own'] })))
    expect(lines).toEqual([['PatchStatus guest Ingress', 'Delete host Ingress'], []])
  })

  it('has the same route with a slash at the end of a prefix', () => {
    const rules = ['/x', '/x/'].map((path) => rule(OWN, { path }))
    expect(routesOf(ingress({ rules }))).toEqual([`${OWN}/x`, `${OWN}/x`])
  })

  it('is left alone if somebody else created it', () => {
    expect(plan(ingress(), { host: { metadata: meta('shop') } }).actions).toEqual([])
  })
})

it.each([
  ['/api/(.*', true],
  ['/a[]', true],
  ['/a[[:none:]]', true],
  ['/a**', true],
  ['/api(/|$)(.*)', false],
  ['/(?i)a[0-9]++', false],
])('where paths may be regular expressions, %s is refused: %s', (path, isRefused) => {
  const guest = ingress({ rules: [rule(OWN, { path, pathType: 'ImplementationSpecific' })] })
  const withPatterns = { ...settings, allowedAnnotations: ['nginx.ingress.kubernetes.io/use-regex'] }
  const refusal = { reason: 'Refused', message: expect.stringContaining(`cannot compile ${path}`) }
  expect(plan(guest, { settings: withPatterns }).notes).toMatchObject(isRefused ? [refusal] : [])
  expect(plan(guest).notes).toEqual([])
})
