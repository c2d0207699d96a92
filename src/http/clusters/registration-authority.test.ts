import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createHttpWorld, type HttpWorld, NAMESPACE } from '../../../test/support/harness/http-world.ts'
import { SECRETS } from '../../api/builtin/core.ts'
import type { StructuralSchema } from '../../api/structural.ts'
import { MANAGED_CLUSTERS } from '../../api/v1alpha1/resources.ts'
import { DECISIONS } from '../../core/access/registration.ts'
import { COMMANDS } from '../cloudstack/commands.ts'
import { withInlineSchemas } from '../server/named-schemas.ts'
import { CREATE_CLUSTER_FIELDS } from './cluster-schema.ts'
import { clusterView } from './cluster-view.ts'

const REFERRING_NAME = /secret|ur[il]s?$|endpoint|address|server$|host|proxy|kubeconfig|configmap|ref$|expression/i
const REFERRING_TEXT = /\b(Secret|URL)\b/

/** The paths of the fields that refer to something, by their name or description, or that can hold anything. */
function referring(schema: StructuralSchema, path = ''): string[] {
  const { properties, items, additionalProperties, description = '' } = schema
  if (REFERRING_NAME.test(path.split('.').at(-1) ?? '')) return [path]
  if (items !== undefined) return referring(items, `${path}[]`)
  if (properties !== undefined)
    return Object.entries(properties).flatMap(([name, child]) => referring(child, path ? `${path}.${name}` : name))
  if (typeof additionalProperties === 'object') return referring(additionalProperties, `${path}.*`)
  return REFERRING_TEXT.test(description) || schema['x-kubernetes-preserve-unknown-fields'] ? [path] : []
}

interface Operation {
  readonly operationId: string
  readonly parameters?: readonly { readonly name: string }[]
  readonly requestBody?: { readonly content: Readonly<Record<string, { readonly schema: StructuralSchema }>> }
}

describe('a field that refers to a Secret, an address or a program', () => {
  test('has a decision if it is part of a registration', () => {
    const found = referring(JSON.parse(JSON.stringify(CREATE_CLUSTER_FIELDS)))
    expect(found).toEqual(expect.arrayContaining(['kubeconfigSecret', 'healthChecks[].job.template']))
    expect(found.filter((path) => !(path in DECISIONS))).toEqual([])
  })

  test('exists in no other request, because only registrations and new kubeconfigs are checked', () => {
    const paths: Record<string, Record<string, Operation>> = withInlineSchemas(
      JSON.parse(readFileSync('deploy/openapi.json', 'utf8')),
    ).paths
    const operations = Object.values(paths).flatMap((methods) => Object.values(methods))
    const inBodies = operations
      .filter(({ requestBody }) => referring(requestBody?.content['application/json']?.schema ?? {}).length > 0)
      .map(({ operationId }) => operationId)
    // Kobe passes `redirectUri` on to the issuer, and never connects to it.
    expect(inBodies).toEqual(['createCluster', 'setClusterKubeconfig', 'redeemOidcGrant'])
    const parameters = [
      ...operations.flatMap(({ parameters = [] }) => parameters.map(({ name }) => name)),
      ...[...COMMANDS.values()].flatMap(({ params }) => Object.keys(params)),
    ]
    expect(parameters).toEqual(expect.arrayContaining(['wait', 'nodeofferings']))
    expect(parameters.filter((name) => REFERRING_NAME.test(name))).toEqual([])
  })
})

const kubeconfig = (cluster: object = {}): string =>
  JSON.stringify({
    'current-context': 'c',
    contexts: [{ name: 'c', context: { cluster: 'k' } }],
    clusters: [{ name: 'k', cluster: { server: 'https://cluster.test', ...cluster } }],
  })
const OWN = { kubeconfig: kubeconfig(), provider: { type: 'reboot' }, nodeGroups: [{ name: 'w', type: 'worker' }] }

/** An object that has `value` at the path. */
const withValue = (path: string, value: unknown): Record<string, unknown> =>
  path
    .split('.')
    .reduceRight(
      (inner, step) => ({ [step.replace('[]', '')]: step.endsWith('[]') ? [inner] : inner }),
      value as Record<string, unknown>,
    )

describe('POST /v1/clusters', () => {
  let world: HttpWorld
  let count = 0
  beforeAll(async () => {
    world = await createHttpWorld()
    await world.policy('team', 'team', { clusters: [{ names: ['d-*'], verbs: ['view', 'create'] }] })
    await world.policy('sre', 'sre', { clusters: [{ names: ['d-*'], verbs: ['create', 'rollout', 'set'] }] })
    await world.kube.create(SECRETS, {
      metadata: { name: 'kobe-ca', namespace: NAMESPACE },
      data: { 'ca.key': 'YQ==' },
    })
    await world.synced()
  })
  afterAll(() => world[Symbol.asyncDispose]())
  const create = (fields: object, token?: string, query = '') =>
    world.call(
      'POST',
      `/v1/clusters${query}`,
      { name: `d-${++count}`, ...OWN, ...fields },
      token === undefined ? {} : { authorization: `Bearer ${token}` },
    )

  const guarded = Object.entries(DECISIONS)
    .filter(([path, { needs, appliesTo }]) => needs !== 'create' && !appliesTo && !path.startsWith('kubeconfig.'))
    .map(([path]) => path)
  test.each(guarded)('refuses %s from a caller with some names only', async (path) => {
    const fields = withValue(path, 'x')
    const { status, body } = await create(
      { ...fields, provider: { ...OWN.provider, ...(fields['provider'] ?? {}) } },
      'sre',
    )
    expect({ status, field: body.field }).toEqual({ status: 403, field: path.replace('[]', '[0]') })
  })

  test.each([
    ['inCluster', { kubeconfig: undefined, inCluster: true }],
    ['provider.simulated.configMap', { provider: { type: 'simulated', simulated: { configMap: 'machines' } } }],
    ['kubeconfig.clusters[0].cluster.proxy-url', { kubeconfig: kubeconfig({ 'proxy-url': 'http://proxy.test' }) }],
    ['labels', { labels: { 'kobe.kunobi.ninja/fleet': 'prod' } }],
    ['policy.mode', { policy: { mode: 'Automatic' } }],
  ])('takes %s only from an administrator', async (field, fields) => {
    expect((await create(fields, 'team')).body).toMatchObject({ reason: 'cluster_forbidden', field })
    expect((await create(fields)).status).toBe(201)
  })

  test.each([
    ['team', { endpoints: ['https://second.test'], inCluster: false }],
    ['team', { name: 'd-sim', provider: { type: 'simulated', simulated: { configMap: 'd-sim-machines' } } }],
    ['team', { healthChecks: [{ name: 'c', type: 'job', job: { template: {} } }] }],
    ['team', { labels: { team: 'd' }, policy: { mode: 'Manual', freeze: { reason: 'new' } } }],
    ['sre', { policy: { mode: 'Automatic' } }],
  ])('lets %s use what stays in its own cluster: %j', async (token, fields) => {
    expect((await create(fields, token)).status).toBe(201)
  })

  test.each(['team-token', 'kobe-ca'])('refuses the Secret %s even from an administrator', async (name) => {
    const http = { url: 'https://check.test', bearerTokenSecretRef: { name } }
    const { status, body } = await create({ healthChecks: [{ name: 'c', type: 'http', http }] })
    expect(status).toBe(422)
    expect(body.detail).toContain('is never sent anywhere')
  })

  test("gives a simulated cluster of a team its own machines, not the demo's", async () => {
    await create({ name: 'd-own', provider: { type: 'simulated' } }, 'team')
    const { spec } = await world.kube.get(MANAGED_CLUSTERS, { name: 'd-own', namespace: NAMESPACE })
    expect(spec.provider.simulated?.configMap).toBe('d-own-machines')
  })

  test('refuses an endpoint without TLS', async () => {
    expect((await create({ endpoints: ['http://second.test'] })).body.field).toBe('endpoints[0]')
  })

  test('stores the policy, the receivers, the labels and the annotations', async () => {
    const metadata = { labels: { 'kobe.kunobi.ninja/fleet': 'eu' }, annotations: { owner: 'sre' } }
    const spec = {
      policy: { freeze: { reason: 'audit' } },
      notifications: [{ name: 'chat', type: 'webhook', url: 'https://chat.test' }],
    }
    await create({ name: 'whole', ...metadata, ...spec })
    expect(await world.kube.get(MANAGED_CLUSTERS, { name: 'whole', namespace: NAMESPACE })).toMatchObject({
      metadata,
      spec,
    })
  })

  test('names unknown fields at any depth', async () => {
    const fields = { drain: { timout: '1m' }, nodeGroups: [{ name: 'w', type: 'worker', max: 2 }] }
    expect((await create(fields)).headers['warning']).toMatch(/nodeGroups\[0\]\.max.*drain\.timout/)
    const { body } = await create(fields, undefined, '?fieldValidation=Strict')
    expect(body.detail).toContain('nodeGroups[0].max, drain.timout are not fields')
  })

  test('names a misspelt field of a selector', async () => {
    const { body } = await create({ nodeGroups: [{ name: 'w', type: 'worker', selector: { matchLabel: {} } }] })
    expect(body.detail).toMatch(/selector\.matchLabel is not a known field/)
  })

  test('does not match a pattern against text that is too long', async () => {
    const { body } = await create({ nodeTimeout: '1'.repeat(500_000) }, 'team')
    expect(body.detail).toBe('nodeTimeout must NOT have more than 64 characters')
  })

  test('lets one caller register 100 clusters, whoever the request claims to come from', async () => {
    const annotations = { 'kobe.kunobi.ninja/registered-by': 'somebody/else' }
    let answer = await create({ annotations }, 'team')
    for (let i = 0; i < 100 && answer.status === 201; i += 1) answer = await create({ annotations }, 'team')
    expect(answer.body).toMatchObject({ reason: 'too_many_clusters', detail: expect.stringContaining('100 clusters') })
    expect((await create({}, 'sre')).status).toBe(201)
  })

  test('names another registration of the same cluster only to those who may view it', async () => {
    await create({ name: 'd-twice' })
    const stored = await world.kube.get(MANAGED_CLUSTERS, { name: 'd-twice', namespace: NAMESPACE })
    const clusters = [{ names: ['d-*'], verbs: ['view' as const] }]
    const rule = { pools: [], maxTtl: '1h', maxConcurrentLeases: 0, maxExtensions: 0, clusters }
    const viewer = { identity: 'a', type: 'p', policyName: 'p', rule }
    const view = clusterView({ ...stored, status: { sameClusterAs: ['d-1', 'demo'] } }, viewer)
    expect(view.sameClusterAs).toEqual(['d-1'])
  })
})
