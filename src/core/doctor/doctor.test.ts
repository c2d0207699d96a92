import { describe, expect, test } from 'vitest'
import { aPool, T0 } from '../../../test/support/fixtures/builders.ts'
import { aManagedCluster } from '../../../test/support/fixtures/node-builders.ts'
import type { ClusterPool } from '../../api/v1alpha1/cluster-pool.ts'
import { customResourceDefinitions } from '../../api/v1alpha1/crds.ts'
import { judgeCertificates } from './certificates.ts'
import { judgeCrds } from './crds.ts'
import { judgeLeader, judgeService } from './operator.ts'
import { judgePool } from './pools.ts'
import { clusterNeeds, judgeRights, poolNeeds, rightsOf } from './rights.ts'

const DAY_MS = 86_400_000
const metadata = { name: 'kobe', uid: '1', resourceVersion: '1' }

test.each([
  [30 * DAY_MS + 1, 'ok', 'is valid until'],
  [30 * DAY_MS, 'warning', 'ends in 30 days'],
  [0, 'error', 'expired on'],
])('a certificate with %i ms left is %s', (leftMs, result, words) => {
  expect(judgeCertificates({ kubeconfig: T0 + leftMs }, T0)).toMatchObject([
    { result, message: expect.stringContaining(words) },
  ])
})

test.each([
  ['a', 60_000, 'ok'],
  ['a', 61_000, 'error'],
  ['', 0, 'error'],
])('the leader %j, who renewed %i ms ago, is %s', (holderIdentity, agoMs, result) => {
  const spec = { holderIdentity, renewTime: new Date(T0 - agoMs).toISOString() }
  expect(judgeLeader({ metadata, spec }, { namespace: 'kobe-system', hasChart: true }, T0)).toMatchObject([{ result }])
})

test('a LoadBalancer without an address is a warning', () => {
  expect(judgeService({ metadata, spec: { type: 'LoadBalancer' } })).toMatchObject([{ result: 'warning' }])
})

test.each([
  [[], 'ok'],
  [[['Notice', 'AllLeased']], 'note'],
  [[['Notice', 'CreateFailed']], 'warning'],
  [
    [
      ['Notice', 'Unsupported'],
      ['Stalled', 'Unsupported'],
    ],
    'error',
  ],
  [undefined, 'unchecked'],
])('a pool with the conditions %j is %s', (pairs, result) => {
  const conditions = pairs?.map(([type, reason]) => ({ type, reason, status: 'True', message: '' }))
  const pool = { metadata, spec: { backend: { type: 'k3s' } }, status: { conditions } }
  expect(judgePool(pool as ClusterPool)).toMatchObject([{ result }])
})

describe('rights', () => {
  const need = { set: 'nodes', namespace: 'kube-system', isRemote: true } as const
  const lacking = (...targets: string[]) =>
    judgeRights(
      need,
      rightsOf(need).filter(({ target }) => targets.includes(target)),
    )

  test('they are reported by role, with the place where they are missing', () => {
    expect(lacking('pods/eviction', '/readyz', 'pods/proxy').map(({ message }) => message)).toEqual([
      'the user of its kubeconfig may not create pods/eviction, get /readyz cluster-wide',
      'the user of its kubeconfig may not get pods/proxy in namespace kube-system',
    ])
  })

  test('one that may be left out is a note', () => {
    expect(lacking('jobs.batch')).toMatchObject([
      { result: 'error', message: expect.stringContaining('may not list/watch jobs.batch') },
      { result: 'note', message: expect.stringContaining('Health checks') },
    ])
  })

  test("the host's own nodes need the operator's rights, and the fix names the chart's value", () => {
    const [own] = clusterNeeds(aManagedCluster({ connection: { inCluster: true } }))
    expect(judgeRights(own!, rightsOf(own!).slice(0, 1))[0]?.fix).toContain('rbac.nodes=true')
  })

  test('only a capi pool with a namespace for each member needs the rights for namespaces', () => {
    const needsOf = (namespacePerMember: boolean) =>
      poolNeeds(aPool({ backend: { type: 'capi', capi: { namespacePerMember } } }))
    expect(needsOf(false)).toHaveLength(1)
    const [, own] = needsOf(true)
    expect(judgeRights(own!, rightsOf(own!))[0]?.fix).toContain('rbac.clusterApi.namespaces=true')
  })
})

describe('CRDs', () => {
  const [crd] = customResourceDefinitions().filter(({ spec }) => spec.names.kind === 'ClusterPool')
  const served = (edit: (text: string) => string) => {
    const schema = JSON.parse(edit(JSON.stringify(crd!.spec.versions[0]!.schema!.openAPIV3Schema)))
    return { components: { schemas: { 'ninja.kunobi.kobe.v1alpha1.ClusterPool': schema } } }
  }

  test.each([
    ['"properties":{', '"properties":{"newer":{},', 'have every field'],
    ['"vkobe","vcluster"', '"vcluster"', 'lacks the value vkobe of spec.backend.type'],
    ['"manifest":', '"other":', 'lacks spec.addons[].manifest'],
  ])('%s served as %s: %s', (from, to, words) => {
    const document = served((text) => text.replace(from, to))
    expect(judgeCrds([crd!], document)).toMatchObject([{ message: expect.stringContaining(words) }])
  })

  test('a host without the API group lacks them all', () => {
    expect(judgeCrds([crd!], undefined)).toMatchObject([{ message: 'the host has no CRD for ClusterPool' }])
  })
})
