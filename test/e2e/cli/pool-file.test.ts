/** `--pool-file` beside `kubectl apply`. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, test } from 'vitest'
import { createTestKobe } from '../../support/harness/kobe.ts'
import { shell, shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'

const kobe = createTestKobe()
afterAll(() => kobe.dispose())

const POOL = `apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ClusterPool
metadata: { name: shop, labels: { team: a } }
spec:
  size: 1
  cluster: { version: v1.36.3 }
  backend:
    type: embedded
    embedded: { strict: yes, storage: memory }
  addons:
    - name: settings
      manifest: '{ apiVersion: v1, kind: ConfigMap, metadata: { name: a, namespace: default }, data: { a: b } }'
  bootstraps: [{ name: seed }]
---
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: BootstrapConfig
metadata: { name: seed }
spec:
  files:
    a.yaml: '{ apiVersion: v1, kind: Namespace, metadata: { name: seeded } }'
`
const save = (text: string) => writeFileSync(join(kobe.dir, 'pool.yaml'), text)
const UP = 'kobe up --detach --memory --http-port 0 --https-port 0 --pool-file pool.yaml'

describe.runIf(needs('kubectl'))('a pool file', () => {
  test.each([
    ['strict:', 'stirct:', /line 9: spec.backend.embedded.stirct is not a field.*kinds\/clusterpool.md/s],
    ['---', 'backend: { strict: true }\n---', /line 14: backend is not a field/],
    ['strict: yes', 'strict: sure', /line 9: spec.backend.embedded.strict is not valid/],
    ['{ version: v1.36.3 }', 'v1.36.3', /line 6: spec.cluster must be a mapping/],
    ['files:', 'fiels:', /line 19: spec.fiels is not a field of a BootstrapConfig/],
    ['kind: BootstrapConfig', 'kind: Secret', /line 16: kind must be BootstrapConfig/],
    ['namespace: default', 'namespace: absent', /line 11: .*its namespace does not exist/s],
    ['v1, kind: ConfigMap', 'example.com/v1, kind: Widget', /line 11: .*add its CRD/s],
    ['  bootstraps', '    - { name: app, chart: { path: absent } }\n$&', /line 13: .*absent/s],
    ['kind: Namespace', 'kind: Namspace', /line 13: .*Namspace/s],
    ['[{ name: seed }]', '[{ name: sead }]', /line 13: .*sead/s],
  ])('with `%s` changed to `%s` runs nothing, and names the line', async (right, wrong, message) => {
    save(POOL.replace(right, wrong))
    const result = await kobe.cli('with-lease', '--local', '--pool-file=pool.yaml', '--', 'echo', 'ran')
    expect(result).toEqual({ code: 125, stdout: '', stderr: expect.stringMatching(message) })
  })

  test('that the API server refuses as too large is named with the limit', async () => {
    save(POOL.replace('{ a: b }', `{ a: ${'b'.repeat(3 << 20)} }`))
    const { stderr } = await kobe.cli('with-lease', '--local', '--pool-file=pool.yaml', '--', 'echo', 'ran')
    expect(stderr).toMatch(/pool.yaml, line 4: spec is too large.*limit is 3145728/s)
  })

  test('brings its bootstraps, and the job is warned of a field that an addon loses', async () => {
    save(POOL.replace(' data:', ' dtaa:'))
    const result = await shell(kobe, 'kobe with-lease --local --pool-file pool.yaml -- kubectl get namespace seeded')
    expect(result).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/warning: addon settings.*unknown field "dtaa"/),
    })
  })

  test.each(['kobe with-lease --local --pool-file pool.yaml -- true', `${UP} && kobe down`])(
    'has its ignored settings printed once by `%s`',
    async (command) => {
      save(POOL.replace('v1.36.3 }', 'v1.36.3, serverArgs: [--disable=traefik] }\n  resources: {}'))
      const { code, stderr } = await shell(kobe, command)
      expect(code, stderr).toBe(0)
      expect(stderr.match(/.*ignores.*/g)).toEqual([
        expect.stringContaining('warning: pool shop: backend embedded ignores spec.cluster.serverArgs, spec.resources'),
      ])
    },
  )

  test('stores what kubectl would store, and a start reports an addon that cannot be applied', async () => {
    const chart = '    - { name: app, chart: { path: app, values: { enabled: no, mode: 0644, at: 12:30, y: on } } }\n'
    await shellOk(kobe, 'helm create app')
    save(POOL.replace('  bootstraps', `${chart}$&`).replace('namespace: default', 'namespace: absent'))
    expect(await shell(kobe, UP)).toMatchObject({
      code: 6,
      stderr: expect.stringMatching(/line 11: .*namespace does not exist/),
    })
    const kubectl = async (line: string) =>
      JSON.parse(await shellOk(kobe, `kubectl -n kobe-system ${line} -o json`, { KUBECONFIG: kobe.hostKubeconfig }))
    const stored = await kubectl('get clusterpool shop')
    const { metadata, spec } = await kubectl('create --dry-run=client -f pool.yaml -l team=a')
    expect(stored).toMatchObject({ metadata, spec })
    expect(stored.spec.addons[1].chart.values).toMatchObject({ enabled: false, mode: 420 })
  })

  test('is named in a warning only if it has changed since the running Kobe read it', async () => {
    expect(await shell(kobe, `${UP} --quiet`)).toMatchObject({ code: 0, stderr: '' })
    save(POOL)
    expect(await shell(kobe, UP)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('cannot apply --pool-file;'),
    })
  })
})
