/** `kobe save` and `--from-file`. */
import { hash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { delimiter, dirname, join } from 'node:path'
import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { CONFIG_MAPS, NAMESPACES, SECRETS } from '../../../src/api/builtin/core.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { openClusterFile, readClusterFile, saveCluster } from '../../../src/client/cluster-file.ts'
import { connect, manifestOf, manyAddons } from '../../support/fixtures/snapshots.ts'
import { createTestKobe } from '../../support/harness/kobe.ts'
import { needs } from '../../support/needs.ts'
import { KUBECTL, NODE, ok, ROOT } from '../../support/run.ts'

const namespace = 'default'
const PATIENTLY = { timeout: 60_000 }
const TOKEN = { name: 'token', namespace }

const labels = { app: 'db' }
const claim = {
  metadata: { name: 'data' },
  spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
}
const CHART = manifestOf([
  {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name: 'db' },
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [{ name: 'db', image: 'db:{{ .Release.Revision }}' }] } },
      volumeClaimTemplates: [claim],
    },
  },
  {
    apiVersion: 'v1',
    kind: 'Secret',
    type: 'kubernetes.io/service-account-token',
    metadata: { ...TOKEN, annotations: { 'kubernetes.io/service-account.name': 'default' } },
  },
])

describe.runIf(needs('kubectl'))('a cluster as a file', () => {
  const kobe = createTestKobe()
  const at = (...names: string[]) => join(kobe.dir, ...names)
  const read = (name: string) => readFileSync(at(name), 'utf8')
  const env = { ...kobe.env, PATH: `${dirname(KUBECTL)}${delimiter}${process.env['PATH']}`, KUBECONFIG: at('source') }
  const options = { cwd: kobe.dir, env, timeoutMs: 150_000 }
  const active = async () => (await kobe.cliOk('list', '-o', 'json')).match(/"(Bound|Pending)"/g)?.length

  beforeAll(async () => {
    await kobe.up()
    await kobe.cliOk('lease', 'ci-small', '--name', 'source', '--kubeconfig', 'source')
    mkdirSync(at('chart', 'templates'), { recursive: true })
    writeFileSync(at('chart', 'Chart.yaml'), 'apiVersion: v2\nname: db\nversion: 1.0.0\n')
    writeFileSync(at('chart', 'templates', 'all.yaml'), CHART)
    writeFileSync(at('addon.yaml'), manyAddons(1)[0]!.manifest)
    // kubectl does not know a kind whose CRD is in the same file until its second run.
    const prepare = `kubectl apply -f addon.yaml || kubectl apply -f addon.yaml; kubectl get apiservices,priorityclasses,servicecidrs
      helm install db chart; kubectl rollout status sts/db; helm upgrade db chart; kubectl rollout status sts/db
      kubectl -n addon-0 rollout status deploy/app`
    await ok('sh', ['-ec', prepare], options)
    await kobe.cliOk('save', 'source', 'db.kobe')
  })
  afterAll(() => kobe.dispose())

  test('a release that was saved is rolled back in another folder, without a running Kobe', async () => {
    const script = `helm rollback db 1; kubectl rollout status sts/db; kubectl get widgets -A -o name
      kubectl get pod db-0 -o 'jsonpath={.spec.containers[0].image} {.status.phase}'`
    const args = ['with-lease', '--local', '--from-file', '../db.kobe', '--', 'sh', '-ec', script]
    const printed = await ok(NODE, [join(ROOT, 'bin', 'kobe.js'), ...args], { ...options, cwd: at('chart') })
    expect(printed).toContain('widget.addon-0.example.com/app\ndb:1 Running')
  })

  test('a file saved under writes has those up to one moment, and opens with a new identity', async () => {
    using source = connect(read('source'))
    let [written, isSaved] = [0, false]
    const write = async () => {
      const metadata = { name: `n${written}`, namespace: 'kube-public', labels: { n: String(written) } }
      await (written % 2 === 0 ? source.create(SECRETS, { metadata }) : source.create(CONFIG_MAPS, { metadata }))
      written += 1
    }
    await write()
    const saving = kobe.cli('save', 'source', 'busy.kobe').finally(() => {
      isSaved = true
    })
    while (!isSaved) await write()
    expect(await saving).toMatchObject({ code: 0, stderr: expect.stringContaining("holds the cluster's Secrets") })
    await kobe.cliOk('lease', 'ci-small', '--from-file', 'busy.kobe', '--kubeconfig', 'opened')
    using opened = connect(read('opened'))
    const lists = [
      await opened.list(SECRETS, { labelSelector: 'n' }),
      await opened.list(CONFIG_MAPS, { labelSelector: 'n' }),
    ]
    const numbers = lists.flatMap(({ items }) => items.map(({ metadata }) => Number(metadata.labels?.['n'])))
    expect(Math.max(...numbers)).toBe(numbers.length - 1)

    await expect.poll(async () => (await opened.get(SECRETS, TOKEN)).data?.['token'], PATIENTLY).toBeDefined()
    const identityOf = async (cluster: typeof source) => [
      (await cluster.get(SECRETS, TOKEN)).data?.['token'],
      (await cluster.get(NAMESPACES, { name: 'kube-system' })).metadata.uid,
      (await cluster.get(CONFIG_MAPS, { name: 'kube-root-ca.crt', namespace })).data?.['ca.crt'],
    ]
    const before = await identityOf(source)
    expect(new Set([...before, ...(await identityOf(opened))]).size).toBe(6)
    for (const secret of [before[0], 'PRIVATE KEY']) expect(read('busy.kobe')).not.toContain(secret)
    const podsOf = async (cluster: typeof source) =>
      (await cluster.list(PODS)).items.map(({ metadata }) => metadata.uid)
    expect(await podsOf(opened)).toEqual(await podsOf(source))
  })

  test('whatever was saved comes back, and nothing that was written later (seed 48)', async () => {
    await kobe.cliOk('lease', 'ci-small', '--from-file', 'db.kobe', '--name', 'any', '--kubeconfig', 'any')
    const lease = { id: 'any', kubeconfig: await kobe.cliOk('lease', '--name', 'any', '--ensure', '--print') }
    using cluster = connect(lease.kubeconfig)
    const { signal } = new AbortController()
    const texts = fc.dictionary(fc.stringMatching(/^[a-z]{1,8}$/), fc.string({ unit: 'binary' }))
    const metadata = { generateName: 'any-', namespace, labels: { any: '' } }
    const all = async () => (await cluster.list(CONFIG_MAPS, { labelSelector: 'any' })).items
    const property = fc.property(fc.array(fc.tuple(texts, texts, fc.boolean())), async (objects) => {
      for (const [data, annotations, isDeleted] of objects) {
        const created = await cluster.create(CONFIG_MAPS, {
          metadata: { ...metadata, annotations, finalizers: ['example.com/hold'] },
          data,
        })
        if (isDeleted) await cluster.delete(CONFIG_MAPS, { name: created.metadata.name, namespace })
      }
      const saved = await all()
      writeFileSync(at('any.kobe'), await saveCluster(lease, signal))
      await cluster.create(CONFIG_MAPS, { metadata })
      await openClusterFile(await readClusterFile(at('any.kobe')), lease, signal)
      expect(await all()).toEqual(saved)
    })
    await fc.assert(property, { seed: 48, numRuns: 6, endOnFailure: true })
    await kobe.cliOk('release', 'any')
  })

  test('an existing file is replaced only with --force, and becomes private', async () => {
    writeFileSync(at('mine'), 'mine', { mode: 0o644 })
    expect([(await kobe.cli('save', 'source', 'mine')).code, read('mine')]).toEqual([1, 'mine'])
    await kobe.cliOk('save', 'source', 'mine', '--force')
    expect(['mine', 'db.kobe'].map((name) => statSync(at(name)).mode & 0o777)).toEqual([0o600, 0o600])
    expect((await kobe.cli('save', 'source', 'chart', '--force')).stderr).toContain('is not a regular file')
  })

  test.each<[string, (good: string) => string, number?]>([
    ['is cut off', (good) => good.slice(0, -1)],
    ['is not a file of `kobe save`', () => read('source')],
    ['has format 2', (good) => good.replace(' 1 ', ' 2 ')],
    ['was changed', (good) => good.replaceAll('\n', '\r\n')],
    ['is larger than the limit of 64 MiB', (good) => good, 2 ** 32],
  ])('a file that %s is refused before a pool is asked', async (why, spoil, size) => {
    writeFileSync(at('bad'), spoil(read('db.kobe')))
    if (size) truncateSync(at('bad'), size)
    const { code, stderr } = await kobe.cli('with-lease', 'no-such-pool', '--from-file', 'bad', '--', 'true')
    expect([code, stderr]).toEqual([125, expect.stringContaining(`it ${why}`)])
  })

  test('no cluster is handed out without its file', async () => {
    const before = await active()
    writeFileSync(at('bad'), `kobe-cluster 1 2 ${hash('sha256', '{}')}\n{}`)
    for (const [command = '', ...rest] of [
      ['lease', '--kubeconfig', 'never'],
      ['with-lease', '--', 'touch', 'never'],
    ])
      expect((await kobe.cli(command, 'ci-small', '--from-file', 'bad', ...rest)).stderr).toContain(
        'cannot be opened in',
      )
    for (const flag of ['--no-wait', '--ensure', '--from=source'])
      expect((await kobe.cli('lease', '--name', 'source', '--from-file', 'db.kobe', flag)).code).toBe(2)
    expect(existsSync(at('never'))).toBe(false)
    await expect.poll(active, PATIENTLY).toBe(before)
  })
})
