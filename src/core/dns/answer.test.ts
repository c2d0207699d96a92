import { describe, expect, it } from 'vitest'
import type { ServiceSpec } from '../../api/builtin/core.ts'
import type { EndpointSlice } from '../../api/builtin/networking.ts'
import { reverseName } from './addresses.ts'
import { answerQuestion } from './answer.ts'
import type { Zone } from './records.ts'

const SPECS: Record<string, ServiceSpec> = {
  six: { clusterIP: 'fd00::a' },
  set: { clusterIP: 'None' },
  early: { clusterIP: 'None', publishNotReadyAddresses: true },
  link: { type: 'ExternalName', externalName: 'six.a.svc.guest.test.' },
  out: { type: 'ExternalName', externalName: 'example.test' },
  host: { type: 'ExternalName', externalName: 'db.b.svc.cluster.local' },
  loop: { type: 'ExternalName', externalName: 'loop.a.svc.guest.test' },
}
const SLICE: EndpointSlice = {
  metadata: { name: 'slice', uid: 'slice' },
  addressType: 'IPv4',
  ports: null,
  endpoints: [
    { addresses: ['192.0.2.1'], hostname: 'p-0' },
    { addresses: ['192.0.2.2'], hostname: 'p-1', conditions: { ready: false } },
  ],
}
const service = (namespace: string, name: string) =>
  namespace === 'a' && SPECS[name] ? { metadata: { namespace, name, uid: name }, spec: SPECS[name] } : undefined
const zone: Zone = {
  domain: 'guest.test',
  service,
  hasServices: (namespace) => namespace === 'a',
  slicesOf: () => [SLICE, SLICE],
  servicesAt: () => ['six', 'set'].flatMap((name) => service('a', name) ?? []),
}

describe('answerQuestion', () => {
  it.each([
    ['six.a.svc.guest.test', 'AAAA', 'NOERROR', ['fd00::a']],
    ['six.a.svc.guest.test', 'A', 'NOERROR', []],
    ['six.b.svc.guest.test', 'AAAA', 'NXDOMAIN', []],
    ['set.a.svc.guest.test', 'A', 'NOERROR', ['192.0.2.1']],
    ['p-1.set.a.svc.guest.test', 'A', 'NXDOMAIN', []],
    ['early.a.svc.guest.test', 'A', 'NOERROR', ['192.0.2.1', '192.0.2.2']],
    [
      'set.a.svc.guest.test',
      'SRV',
      'NOERROR',
      [{ priority: 0, weight: 100, port: 0, target: 'p-0.set.a.svc.guest.test' }],
    ],
    ['link.a.svc.guest.test', 'AAAA', 'NOERROR', ['six.a.svc.guest.test', 'fd00::a']],
    ['host.a.svc.guest.test', 'A', 'NXDOMAIN', ['db.b.svc.cluster.local']],
    ['loop.a.svc.guest.test', 'A', 'SERVFAIL', []],
    ['fd00--1.a.pod.guest.test', 'AAAA', 'NOERROR', ['fd00::1']],
    ['1-2-3-256.a.pod.guest.test', 'A', 'NXDOMAIN', []],
    // The search list makes these of every outside name, and musl gives up at the first answer that is not NXDOMAIN.
    ['example.org.a.svc.guest.test', 'A', 'NXDOMAIN', []],
    ['example.org.svc.guest.test', 'A', 'NXDOMAIN', []],
    ['example.org.guest.test', 'A', 'NXDOMAIN', []],
    [`a.${'0.'.repeat(27)}0.0.d.f.ip6.arpa`, 'PTR', 'NOERROR', ['six.a.svc.guest.test']],
    [reverseName('192.0.2.1') ?? '', 'PTR', 'NOERROR', ['p-0.set.a.svc.guest.test']],
  ])('answers %s %s with %s', (name, type, code, data) => {
    const answer = answerQuestion({ name, type }, zone, 'cluster.local')
    expect([answer.code, answer.answers.map((record) => record.data), answer.forward]).toEqual([code, data, undefined])
  })

  it("leaves the target of an ExternalName to the host's resolver, and keeps the case of the question", () => {
    expect(answerQuestion({ name: 'OuT.a.svc.guest.test', type: 'A' }, zone, 'cluster.local')).toMatchObject({
      answers: [{ name: 'OuT.a.svc.guest.test', type: 'CNAME' }],
      forward: 'example.test',
    })
  })
})
