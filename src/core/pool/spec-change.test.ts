import { createHash } from 'node:crypto'
import { describe, expect, it } from 'vitest'
import { aPool } from '../../../test/support/fixtures/builders.ts'
import { changedPaths, changedSources } from './spec-change.ts'
import { type SpecHashInputs, specHashInputs, specHashSources } from './spec-hash.ts'

const sha = (text: string) => createHash('sha256').update(text).digest('hex')
const inputsOf = (over: Partial<SpecHashInputs> = {}): SpecHashInputs => ({
  ...specHashInputs({ pool: aPool(), operator: {}, bootstraps: [], fingerprint: { image: 'one' } }),
  ...over,
})
const sourcesOf = (over: Partial<SpecHashInputs> = {}) => specHashSources(inputsOf(over), sha)

describe('which source changed', () => {
  it.each(['spec', 'operator', 'bootstraps', 'workload'] as const)('a change of %s names it alone', (source) => {
    expect(changedSources(sourcesOf(), sourcesOf({ [source]: 'another' }))).toEqual([source])
  })

  it('is not reported when nothing changed, nothing is known, or another algorithm made the digests', () => {
    expect(changedSources(sourcesOf(), sourcesOf())).toEqual([])
    expect(changedSources(undefined, sourcesOf())).toEqual([])
    expect(changedSources({ ...sourcesOf(), version: 99 }, sourcesOf({ workload: 'another' }))).toEqual([])
  })
})

describe('the changed paths', () => {
  const shop = { name: 'shop', manifest: 'password: a' }
  const team = (text: string) => ({ metadata: { name: 'team', uid: '' }, spec: { files: { 'a.yaml': text } } })
  const of = (spec: object, bootstraps = [team('a')]) =>
    specHashInputs({
      pool: aPool({ addons: [shop, { name: 'db' }], ...spec }),
      operator: {},
      bootstraps,
      fingerprint: null,
    })

  it.each([
    [{ addons: [{ ...shop, manifest: 'password: b' }, { name: 'db' }] }, ['spec.addons[shop].manifest']],
    [{ addons: [{ name: 'db' }, { name: 'dns' }] }, ['spec.addons[shop] removed', 'spec.addons[dns] added']],
    [{ addons: [{ name: 'db' }, shop] }, ['spec.addons reordered']],
    [
      { cluster: { version: 'v1.37.0', servers: 1, serverArgs: ['--token=hunter2'] } },
      ['spec.cluster.serverArgs[0]', 'spec.cluster.version'],
    ],
  ])('have names and no values: %j', (spec, paths) => {
    expect(changedPaths(of({}), of(spec))).toEqual(paths)
  })

  it('name the BootstrapConfig', () => {
    expect(changedPaths(of({}), of({}, [team('b')]))).toEqual(['BootstrapConfig[team].spec.files.a.yaml'])
  })
})
