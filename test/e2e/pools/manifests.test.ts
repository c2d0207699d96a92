/** Pools as newcomers write them: as short as possible, or with small mistakes. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createTestKobe, ON_REAL_HOST, type TestKobe } from '../../support/harness/kobe.ts'
import { needs } from '../../support/needs.ts'
import { kubectl } from '../../support/run.ts'

const PATIENCE = { timeout: 60_000, interval: 250 }
const SHARED = { type: 'embedded', embedded: { isolation: 'shared', storage: 'memory' } }
const DEPLOYMENT = `apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replica: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: nginx}]}
`
const CONFIG_MAP = `apiVersion: v1
kind: ConfigMap
metadata: {name: team, labels: {tier: one, tier: two}}
data: {team: "{{taem}}"}
`

describe.runIf(needs('kubectl'))('a pool manifest', () => {
  let kobe: TestKobe
  const host = (...args: string[]) => kubectl(kobe.hostKubeconfig, ['-n', 'kobe-system', ...args], { env: kobe.env })
  const field = (pool: string, path: string) => host('get', 'cp', pool, '-o', `jsonpath={${path}}`)
  function apply(kind: string, name: string, spec: object): Promise<string> {
    const object = {
      apiVersion: 'kobe.kunobi.ninja/v1alpha1',
      kind,
      metadata: { name, namespace: 'kobe-system' },
      spec,
    }
    return kubectl(kobe.hostKubeconfig, ['apply', '-f', '-'], { env: kobe.env, input: JSON.stringify(object) })
  }

  beforeAll(async () => {
    kobe = createTestKobe()
    await kobe.up(['--no-pool'])
  })
  afterAll(() => kobe.dispose())

  test('needs only a size and an upgrade policy', async () => {
    const upgradePolicy = { maxRecycling: 1, maxSurge: 1, minReadyDuringUpgrade: 3 }
    await apply('ClusterPool', 'ci-small', { size: 4, upgradePolicy })
    expect(await field('ci-small', '.spec.cluster.version')).toMatch(/^v1\.\d+\.\d+/)
    // On a real host the default backend is k3s, whose pods nothing runs here.
    if (!ON_REAL_HOST) await expect.poll(() => field('ci-small', '.status.ready'), PATIENCE).toBe('4')
  })

  test('gets an Event for each part of an addon or bootstrap that is left out, and still fills', async () => {
    await apply('BootstrapConfig', 'seed', { files: { 'a.YAML': CONFIG_MAP, 'b.json': '{}', 'c.yaml': CONFIG_MAP } })
    await apply('ClusterPool', 'typos', {
      size: 1,
      backend: SHARED,
      addons: [{ name: 'web', manifest: DEPLOYMENT }],
      bootstraps: [{ name: 'seed', params: { team: 'blue' } }],
    })
    await expect.poll(() => field('typos', '.status.ready'), PATIENCE).toBe('1')
    for (const subject of ['typos', 'pool-typos-1']) {
      const selector = `reason=SetupWarning,involvedObject.name=${subject}`
      const messages = async () => {
        const events = JSON.parse(await host('get', 'events', '--field-selector', selector, '-o', 'json'))
        return (events.items as { message: string }[]).map(({ message }) => message).sort()
      }
      await expect
        .poll(messages, PATIENCE)
        .toEqual([
          'addon web: document 1 (Deployment default/web): unknown field "spec.replica"',
          expect.stringContaining('file a.YAML is not applied'),
          expect.stringContaining('file b.json is not applied'),
          expect.stringContaining('file c.yaml: document 1: line 3 repeats a key'),
          expect.stringContaining('file c.yaml: {{taem}} stays as it is'),
        ])
    }
  })

  test('with the version latest is refused, and one that is stored already fails its leases with the cause', async () => {
    const applyLatest = () => apply('ClusterPool', 'stored', { backend: SHARED, cluster: { version: 'latest' } })
    await expect(applyLatest()).rejects.toThrow('must be a Kubernetes version')
    const path = '/spec/versions/0/schema/openAPIV3Schema/properties/spec/x-kubernetes-validations'
    const withoutRule = JSON.stringify([{ op: 'remove', path }])
    await host('patch', 'crd', 'clusterpools.kobe.kunobi.ninja', '--type=json', '-p', withoutRule)
    await expect.poll(applyLatest, PATIENCE).toContain('created')
    await expect.poll(() => field('stored', '.status.phase'), PATIENCE).toBe('Failing')
    const { code, stderr } = await kobe.cli('lease', 'stored', '--wait-timeout', '1h')
    expect(code).not.toBe(0)
    expect(stderr).toMatch(/is stalled: Unsupported.*"latest", which is not a Kubernetes version/s)
  })
})
