import { describe, expect, it } from 'vitest'
import type { Service, ServiceSpec } from '../../../api/builtin/core.ts'
import type { Action } from '../plan.ts'
import type { SyncPolicy } from '../settings.ts'
import { planAdmission } from './admission.ts'
import { BUILT_IN, planBuiltIn } from './built-in.ts'
import { newHostCopy, type ServiceContext } from './host-copy.ts'
import { planService } from './plan-service.ts'

const contextOf = (policy: SyncPolicy = {}): ServiceContext => ({
  place: { namespace: 'guests', owner: { apiVersion: 'v1', kind: 'ConfigMap', name: 'owner', uid: 'owner' } },
  settings: { apiIp: '10.0.0.2', dnsIp: '10.0.0.3', policy },
})
const context = contextOf()
const guestOf = (spec: ServiceSpec = {}, uid = 'guest'): Service => ({
  metadata: { namespace: 'default', name: 'web', uid },
  spec: { type: 'ClusterIP', clusterIP: '10.0.0.9', selector: { app: 'web' }, ports: [{ port: 80 }], ...spec },
})
function hostCopyOf(guest: Service, from = context): Service {
  const draft = newHostCopy(guest, from)
  return {
    ...draft,
    metadata: { ...draft.metadata, name: 'copy', uid: 'copy', creationTimestamp: '1970-01-01T00:00:00Z' },
  }
}
const kinds = (guest: Service | undefined, hostCopy: Service, now = 0) =>
  planService({ guest, host: hostCopy }, context, now).actions.map(({ kind }) => kind)

/** The Service after the first action, if that is an update. */
const updated = ([action]: readonly Action[]) =>
  action?.kind === 'Patch'
    ? ({ ...action.object, spec: action.spec, ...action.fields, metadata: action.metadata } as Service)
    : undefined

describe('planService', () => {
  it('waits two minutes for the Service of a host copy that the webhook has made', () => {
    const hostCopy = hostCopyOf(guestOf({}, ''))
    expect(planService({ guest: undefined, host: hostCopy }, context, 20_000)).toEqual({
      actions: [],
      requeueAfterMs: 100_000,
    })
    expect(kinds(undefined, hostCopy, 120_000)).toEqual(['Delete'])
  })

  it.each([{ type: 'ExternalName' }, { clusterIP: 'None' }])('deletes the host copy of a Service with %j', (spec) => {
    expect(kinds(guestOf(spec), hostCopyOf(guestOf()))).toEqual(['Delete'])
  })

  it("gives a load balancer node ports and the pool's annotations, and takes those away with its type", () => {
    const loadBalancerAnnotations = { 'service.beta.kubernetes.io/aws-load-balancer-type': 'external' }
    const balanced = contextOf({ serviceTypes: ['LoadBalancer'], loadBalancerNodePorts: true, loadBalancerAnnotations })
    const hostCopy = hostCopyOf(guestOf({ type: 'LoadBalancer' }), balanced)
    expect(hostCopy).toMatchObject({
      metadata: { annotations: loadBalancerAnnotations },
      spec: { allocateLoadBalancerNodePorts: true },
    })
    const plain = updated(planService({ guest: guestOf({ type: 'NodePort' }), host: hostCopy }, balanced, 0).actions)
    expect(plain?.spec?.type).toBe('ClusterIP')
    expect(plain?.metadata.annotations).toEqual(hostCopyOf(guestOf()).metadata.annotations)
  })

  it('leaves a host Service alone that the syncer did not create', () => {
    expect(kinds(undefined, { metadata: { name: 'copy', uid: 'copy' } })).toEqual([])
  })

  it('finishes a change of address from the stored objects alone', () => {
    const hostCopy = hostCopyOf(guestOf({ clusterIP: '10.0.0.7' }))
    const step = (guest: Service) => updated(planService({ guest, host: hostCopy }, context, 0).actions)!
    const parked = step(guestOf())
    expect(parked.spec?.type).toBe('ExternalName')
    expect(step(parked).spec).toEqual(guestOf({ clusterIP: '10.0.0.7', clusterIPs: ['10.0.0.7'] }).spec)
    expect(step(step(parked))).toBeUndefined()
  })

  it.each([
    [[], 'NodePort', 'ClusterIP', undefined, undefined],
    [['NodePort'], 'NodePort', 'NodePort', 30_080, undefined],
    [['NodePort'], 'LoadBalancer', 'ClusterIP', undefined, undefined],
    [['LoadBalancer'], 'LoadBalancer', 'LoadBalancer', undefined, false],
    [['LoadBalancer', 'NodePort'], 'LoadBalancer', 'LoadBalancer', 30_080, true],
  ] as const)('makes, if the pool allows %j, of a %s a %s', (serviceTypes, type, ...expected) => {
    const { spec } = hostCopyOf(guestOf({ type, ports: [{ port: 80, nodePort: 30_080 }] }), contextOf({ serviceTypes }))
    expect([spec?.type, spec?.ports?.[0]?.nodePort, spec?.allocateLoadBalancerNodePorts]).toEqual(expected)
  })

  it('never exposes a Service without a selector', () => {
    const hostCopy = hostCopyOf(guestOf({ type: 'NodePort', selector: {} }), contextOf({ serviceTypes: ['NodePort'] }))
    expect(hostCopy.spec?.type).toBe('ClusterIP')
  })

  it("copies the address of the host's load balancer", () => {
    const open = contextOf({ serviceTypes: ['LoadBalancer'] })
    const guest = guestOf({ type: 'LoadBalancer' })
    const status = { loadBalancer: { ingress: [{ hostname: 'lb.test' }] } }
    const hostCopy = { ...hostCopyOf(guest, open), status }
    expect(planService({ guest, host: hostCopy }, open, 0).actions).toMatchObject([{ kind: 'PatchStatus', status }])
    expect(planService({ guest: { ...guest, status }, host: hostCopy }, open, 0).actions).toEqual([])
  })
})

describe('planAdmission', () => {
  const draft = guestOf({ clusterIP: '' }, '')
  const alias = guestOf({ type: 'ExternalName' })

  it.each([
    ['a Service that exists', 'CREATE', guestOf(), hostCopyOf(guestOf()), 'Unchanged'],
    ['a repeated request', 'CREATE', undefined, hostCopyOf(guestOf({}, '')), 'Allocated'],
    ["a predecessor's host copy", 'CREATE', undefined, hostCopyOf(guestOf({}, 'earlier')), 'CreateHostCopy'],
    ['an ordinary update', 'UPDATE', guestOf(), undefined, 'Unchanged'],
    ['an update from ExternalName', 'UPDATE', alias, undefined, 'CreateHostCopy'],
    ['the end of a change of address', 'UPDATE', alias, hostCopyOf(guestOf()), 'Allocated'],
  ] as const)('decides on %s', (...row) => {
    const [, operation, guest, hostCopy, kind] = row
    expect(planAdmission(operation, draft, { guest, host: hostCopy }, context).kind).toBe(kind)
  })
})

describe('planBuiltIn', () => {
  it.each([{ type: 'ExternalName' }, { clusterIP: 'None' }, { type: 'NodePort' }])(
    'restores default/kubernetes from %j',
    (spec) => {
      let service = guestOf(spec)
      const next = () =>
        updated(planBuiltIn(BUILT_IN[0], { service, endpoints: undefined, slice: undefined }, context).actions)
      for (let step = 0; step < 3; step += 1) service = next() ?? service
      expect([service.spec?.type, service.spec?.clusterIP, service.spec?.selector, next()]).toEqual([
        'ClusterIP',
        '10.0.0.2',
        undefined,
        undefined,
      ])
    },
  )
})
