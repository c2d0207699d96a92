/** `kobe pool diff` against what a running pool does once kubectl has applied the same file. */
import { join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CLUSTER_INSTANCES, CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import {
  manifestOf,
  namespace,
  poolManifest,
  type RevisionsWorld,
  shop,
  startRevisionsWorld,
} from '../../support/harness/revisions-world.ts'
import { shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { kubectl, until } from '../../support/run.ts'

const embedded = (more: object) => ({ type: 'embedded', embedded: { isolation: 'shared', ...more } })
const [ADDON] = shop('1').addons

/** The values that each field goes through. Some only spell out a default, and undefined removes the field. */
const VALUES: Record<string, unknown[]> = {
  ttl: [undefined, '1h'],
  cluster: [undefined, { version: 'v1.35.0' }, { servers: 1, version: 'v1.35.0' }],
  backend: [
    embedded({}),
    embedded({ storage: 'sqlite' }),
    embedded({ nodes: 2 }),
    embedded({ workloads: 'simulated' }),
  ],
  addons: [
    undefined,
    [ADDON],
    [{ ...ADDON, holdUpgrade: false }],
    [{ ...ADDON, manifest: `# a comment\n${ADDON?.manifest}` }],
  ],
  bootstraps: [[{ name: 'team' }], [{ name: 'team', params: {} }], [{ name: 'team', params: { a: 'b' } }], undefined],
  readinessGates: [undefined, [{ type: 'NodesReady', count: 1 }]],
  upgradePolicy: [undefined, { maxSurge: 2 }, { keptTemplates: 0 }],
  config: ['a', 'b'],
}

function objectsOf({ config, ...spec }: Record<string, unknown>): object[] {
  const files = { 'team.yaml': `{apiVersion: v1, kind: Namespace, metadata: {name: team-${config}}}` }
  return [manifestOf('BootstrapConfig', 'team', { files }), poolManifest('ci', spec)]
}

describe.runIf(needs('kubectl'))('kobe pool diff', { timeout: 900_000 }, () => {
  let world: RevisionsWorld
  const diff = (...objects: object[]) => world.kobe.cli('pool', 'diff', '-f', world.file(...objects))

  async function memberAfter(objects: object[]): Promise<string | undefined> {
    await world.apply(...objects)
    expect(await world.wait('ci')).toMatchObject({ code: 0 })
    const { items } = await world.running().host.list(CLUSTER_INSTANCES)
    return items.find(({ status }) => status?.phase === 'Ready')?.metadata.name
  }

  beforeAll(async () => {
    world = await startRevisionsWorld()
  }, 300_000)
  afterAll(() => world?.stop())

  test('predicts which of 30 generated edits replace the member', async () => {
    const fields = Object.fromEntries(Object.entries(VALUES).map(([name, [first]]) => [name, first]))
    let member = await memberAfter(objectsOf(fields))
    let rolls = 0
    const names = await fc.sample(fc.noBias(fc.constantFrom(...Object.keys(VALUES))), { numRuns: 30, seed: 1 })
    for (const name of names) {
      const values = VALUES[name]!
      fields[name] = values[(values.indexOf(fields[name]) + 1) % values.length]
      const objects = objectsOf(fields).slice(0, name === 'config' ? 1 : 2)
      const predicted = await diff(...objects)
      const before = member
      member = await memberAfter(objects)
      expect(predicted, `${name}: ${JSON.stringify(fields[name])}`).toMatchObject({ code: Number(member !== before) })
      rolls += Number(member !== before)
    }
    expect(Math.min(rolls, 30 - rolls)).toBeGreaterThan(7)
  })

  test('names each field of the backend, and what else would be lost', async () => {
    const { stdout } = await diff(poolManifest('ci', { ...shop('9'), size: 0, backend: embedded({ strict: true }) }))
    expect(stdout).toMatch(/spec.backend.embedded.strict.*spec.addons.shop.*from 1 to 0/s)
  })

  const kubectlWith = (verb: string, ...objects: object[]) =>
    kubectl(world.kobe.hostKubeconfig, [verb, '--validate=false', '-f', world.file(...objects)], {
      env: world.kobe.env,
    })
  const notesOf = async (...objects: object[]): Promise<string[]> =>
    JSON.parse((await world.kobe.cli('pool', 'diff', '-o', 'json', '-f', world.file(...objects))).stdout).pools[0].notes

  test('names the kept fields with which kubectl replace rolls a pool, and no others', async () => {
    const harmless = { size: 0, ttl: '3h', backend: embedded({ workloads: 'simulated' }) }
    const withAddon = poolManifest('created', { size: 0, ...shop('1') })
    const bare = poolManifest('created', { size: 0 })
    await kubectlWith('create', poolManifest('created', { ...harmless, ...shop('1') }))
    await until('the first revision', () => world.status('created')?.revision === 1)
    expect(await notesOf(withAddon)).toEqual([])
    expect(await diff(bare)).toMatchObject({ code: 0 })
    expect(await notesOf(bare)).toEqual([
      'the file lacks spec.addons; `kubectl apply` and this diff keep it, but `kubectl replace` would remove it and roll the pool',
    ])

    await kubectlWith('replace', withAddon)
    const { metadata } = await world.running().host.get(CLUSTER_POOLS, { name: 'created', namespace })
    await until('the pool has seen it', () => world.status('created')?.observedGeneration === metadata.generation)
    expect(world.status('created')?.revision).toBe(1)
    await kubectlWith('replace', bare)
    await until('the pool rolls', () => world.status('created')?.revision === 2)
  })

  test('checks a BootstrapConfig for each pool that uses it', async () => {
    const config = (files: object) => manifestOf('BootstrapConfig', 'shared', { files })
    await kubectlWith('create', config({ 'a.yaml': '', 'b.yaml': '' }))
    await world.apply(poolManifest('user', { size: 0, bootstraps: [{ name: 'shared' }] }))
    expect(await notesOf(config({ 'a.yaml': '' }))).toEqual([
      expect.stringContaining('the file lacks BootstrapConfig[shared].spec.files.b.yaml;'),
    ])
    expect(await diff(config({ 'a.yaml': '\npassword: *hunter2' }))).toMatchObject({
      code: 11,
      stderr: expect.stringMatching(/^(?!.*hunter2).*pool user .*bootstrap shared, file a.yaml: .*line 2/s),
    })
  })

  test('refuses broken values, but not those that Helm has already installed', async () => {
    await shellOk(world.kobe, 'helm create app && rm -r app/templates')
    const withValues = (valuesYaml: string) => ({
      addons: [{ name: 'app', chart: { path: join(world.kobe.dir, 'app'), valuesYaml } }],
    })
    const onlyForHelm = withValues('ports: [\n80\n]')
    await world.roll('helm', onlyForHelm)
    await until('the template has worked', () => world.status('helm')?.workingSpecHash !== undefined)
    expect(await diff(poolManifest('helm', onlyForHelm))).toMatchObject({ code: 0 })
    expect(await diff(poolManifest('helm', withValues('a: 1\nports: [80')))).toMatchObject({
      code: 11,
      stderr: expect.stringContaining('addon app: chart.valuesYaml cannot be parsed: line 2'),
    })
  })

  test('names the file and the limit of a request that the server refuses as too large', async () => {
    expect(await diff(poolManifest('ci', { addons: [{ name: 'v', manifest: '#'.repeat(2 << 20) }] }))).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('edit.yaml is larger than the limit of 1 MiB'),
    })
  })

  test.each([
    [poolManifest('ci', { adons: [] }), 2, /spec.adons is not a known field/],
    [poolManifest('ci', { backend: embedded({ workloads: 'containers' }) }), 2, /cannot be changed to or from/],
    [poolManifest('ci', { bootstraps: [{ name: 'typo' }] }), 11, /BootstrapConfig typo does not exist/],
    [poolManifest('ci', { addons: [{ name: 'v', manifest: '{kind: A' }] }), 11, /addon v: .* parsed: line 1: /],
    [{ kind: 'ConfigMap' }, 2, /no ClusterPool or BootstrapConfig/],
    [poolManifest('new', shop('1')), 0, /the pool is new/],
  ])('never exits with 1 without a roll: %#', async (object, exitCode, text) => {
    const { code, stdout, stderr } = await diff(object)
    expect([code, stdout + stderr]).toEqual([exitCode, expect.stringMatching(text)])
  })
})
