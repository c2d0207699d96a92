/** One tenant of a shared, in-memory host sends very large requests: it gets its answers, and its neighbours lose nothing. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { stringify } from 'yaml'
import { CONFIG_MAPS, configMap, fields, times } from '../../../storm/heavy-objects.ts'
import { createTestKobe, type TestKobe } from '../../../support/harness/kobe.ts'
import { needs } from '../../../support/needs.ts'
import { eventually, KUBECTL, kubectl, run } from '../../../support/run.ts'
import { say } from '../../../support/say.ts'

const POOL = `
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ClusterPool
metadata: { name: shared, namespace: kobe-system }
spec:
  size: 3
  backend: { type: embedded, embedded: { isolation: shared, storage: memory } }
  cluster: { version: v1.36.3 }
`

interface Lease {
  readonly id: string
  readonly kubeconfigPath: string
}

describe.runIf(needs('kubectl'))('a heavy tenant of a shared host', () => {
  let kobe: TestKobe
  let tenant: Lease
  let neighbour: Lease
  const ask = (lease: Lease, args: string, input = '') =>
    kubectl(lease.kubeconfigPath, args.split(' '), { env: kobe.env, input })
  const post = async (object: object) => {
    const args = ['--kubeconfig', tenant.kubeconfigPath, 'create', '--raw', CONFIG_MAPS, '-f', '-']
    const result = await run(KUBECTL, args, { env: kobe.env, input: JSON.stringify(object) })
    say('kubectl create', `${result.stderr.slice(0, 160)}... (${result.stderr.length} characters)`)
    return result
  }
  const createAll = (items: object[]) =>
    ask(tenant, 'create --validate=false -o name -f -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  const background = (args: string) =>
    spawn(KUBECTL, ['--kubeconfig', tenant.kubeconfigPath, ...args.split(' ')], { env: kobe.env, timeout: 100_000 })

  beforeAll(async () => {
    kobe = createTestKobe()
    await kobe.up(['--memory'])
    await kubectl(kobe.hostKubeconfig, ['apply', '-f', '-'], { env: kobe.env, input: POOL })
    tenant = await kobe.json('lease', 'shared')
    neighbour = await kobe.json('lease', 'shared')
    await ask(neighbour, 'create configmap precious')
  }, 120_000)
  afterAll(() => kobe.dispose())

  test.each([400, 50_000])(
    'an object with %i unknown fields is created with few warnings, while another lease is released',
    async (count) => {
      const leaving = await kobe.json<Lease>('lease', 'shared')
      const [{ code, stderr }] = await Promise.all([
        post(
          configMap(
            `unknown-${count}`,
            fields(count, (i) => [`f${i}`, 1]),
          ),
        ),
        kobe.cliOk('release', leaving.id),
      ])
      expect(code, stderr).toBe(0)
      expect(stderr.match(/unknown field/g)).toHaveLength(100)
    },
  )

  test('a YAML body with 20,000 keys is created', async () => {
    // kubectl would send it as JSON.
    const proxy = background('proxy --port=0 --append-server-path')
    try {
      const address = /127\.0\.0\.1:\d+/.exec(String(await once(proxy.stdout, 'data')))
      const body = stringify(configMap('yaml', { data: fields(20_000, (i) => [`key-${i}`, 'v']) }))
      const response = await fetch(`http://${address}${CONFIG_MAPS}`, {
        method: 'POST',
        headers: { 'content-type': 'application/yaml' },
        body,
      })
      expect(response.status, (await response.text()).slice(0, 300)).toBe(201)
    } finally {
      proxy.kill()
    }
    expect(await ask(tenant, 'get configmap yaml')).toMatch(/yaml\s+20000/)
  })

  test('180,000 bad labels get a refusal of bounded size', async () => {
    const { stderr } = await post(configMap('labels', {}, { labels: fields(180_000, (i) => [`-${i}`, '-']) }))
    expect(stderr).toContain('is invalid')
    expect(stderr.length).toBeLessThan(1_000_000)
  })

  test('a selector of 40 kB is served', async () => {
    const selector = times(4000, (i) => `a!=v${i}`).join()
    expect(await ask(tenant, `get configmaps -o name -l ${selector}`)).toContain('kube-root-ca.crt')
  })

  test('a watch whose output nobody reads is cut', async () => {
    await ask(tenant, 'create namespace watched')
    const watch = background('get configmaps -n watched -w -o json')
    await once(watch.stdout, 'data')
    watch.stdout.pause()
    await createAll(
      times(70, (i) => configMap(`large-${i}`, { data: { text: 'x'.repeat(1_000_000) } }, { namespace: 'watched' })),
    )
    watch.stdout.resume()
    await eventually('kubectl ends', 30_000, async () => watch.exitCode !== null)
  })

  test('a namespace with many objects is listed in pages and deleted', async () => {
    await ask(tenant, 'create namespace crowd')
    await createAll(times(1500, (i) => configMap(`item-${i}`, {}, { namespace: 'crowd' })))
    expect((await ask(tenant, 'get configmaps -n crowd --chunk-size=500')).match(/^item-/gm)).toHaveLength(1500)
    await Promise.all([ask(tenant, 'delete namespace crowd'), ask(neighbour, 'get namespaces')])
    expect(await ask(tenant, 'get configmaps -A -o name')).not.toContain('item-')
  })

  test('the neighbour still has its objects', async () => {
    expect(await ask(neighbour, 'get configmap precious -o name')).toBe('configmap/precious\n')
  })
})
