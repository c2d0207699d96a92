/** Runs what users install: the built files, without any other package. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Agent, request } from 'undici'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { CLOUD_ANNOTATIONS } from '../../src/providers/simulated/script.ts'
import { certificateRequest } from '../support/fixtures/signing-request.ts'
import { widgetCrd } from '../support/fixtures/widget-crd.ts'
import { installPackage } from '../support/harness/built-package.ts'
import { createTestKobe } from '../support/harness/kobe.ts'
import { needs } from '../support/needs.ts'
import { KUBECTL, kubectl, NODE, ok, ROOT, type Running, run } from '../support/run.ts'

const PATIENTLY = { timeout: 150_000, interval: 1_000 }

const project = createTestKobe()
const installed = join(project.dir, 'node_modules', 'kobe')

beforeAll(() => installPackage(project.dir))
afterAll(() => project.dispose())

describe('the built package', () => {
  test('loads all of its code, and speaks to AWS and SSH servers', async () => {
    const program = join(import.meta.dirname, 'use-libraries.fixture.mjs')
    const result = JSON.parse(
      await ok(NODE, [program, join(installed, 'dist')], { cwd: project.dir, env: project.env }),
    )
    expect(result).toEqual({ signedFor: ['autoscaling', 'ec2', 's3'] })
  })

  test.each([
    ['dist', ['@aws-sdk/client-ec2', 'fastify', 'preact', 'ssh2', 'ws']],
    ['dist-client/dist', ['ssh2', 'yaml']],
  ])('%s lists its libraries, with their licenses', (folder, names) => {
    const read = (file: string) => readFileSync(join(installed, folder, file), 'utf8')
    const listed = JSON.parse(read('bom.cdx.json')).components.map(({ name }: { name: string }) => name)
    expect(listed).toEqual(expect.arrayContaining(names))
    const texts = read('LICENSES.txt').split(/^={80}\n\n/m)
    for (const name of names) expect(texts.find((text) => text.startsWith(`${name} `))).toMatch(/Copyright/)
  })

  test('has the types of its exports, and of the client alone', async () => {
    const program = [
      "import { leaseCluster } from 'kobe/client'",
      "import { startControlPlane } from 'kobe/control-plane'",
      "import { createApi } from './node_modules/kobe/dist-client/dist/client/index.js'",
      'export const wrong: 0[] = [(await leaseCluster({ pool: "a" })).kubeconfigPath, startControlPlane, createApi]',
    ]
    writeFileSync(join(project.dir, 'use.mts'), program.join('\n'))
    const flags = [
      '--noEmit',
      '--module',
      'nodenext',
      '--types',
      'node',
      '--typeRoots',
      join(ROOT, 'node_modules/@types'),
    ]
    const tsc = join(ROOT, 'node_modules/typescript/bin/tsc')
    const { stdout } = await run(NODE, [tsc, ...flags, 'use.mts'], { cwd: project.dir, timeoutMs: 150_000 })
    expect(stdout.match(/error TS\d+/g), stdout).toEqual(Array(3).fill('error TS2322'))
  })

  test.runIf(needs('kubectl'))('runs a workload under with-lease --local', async () => {
    const script = '"$0" create deployment web --image=web && "$0" rollout status deployment/web'
    const args = [join(installed, 'bin', 'kobe.js'), 'with-lease', '--local', '--', 'sh', '-c', script, KUBECTL]
    expect(await ok(NODE, args, { cwd: project.dir, env: project.env, timeoutMs: 150_000 })).toContain('rolled out')
  })
})

/** These tests share one `kobe up`, and run in order. */
describe.runIf(needs('kubectl'))('kobe up of the built package', () => {
  const kobe = createTestKobe({ root: installed })
  const kubeconfig = join(kobe.dir, 'kubeconfig')
  const up = () => kobe.up(['--demo', 'nodes'])
  const host = (...args: string[]) => kubectl(kobe.hostKubeconfig, ['-n', 'kobe-system', ...args], { env: kobe.env })
  const storedValue = () => kubectl(kubeconfig, ['get', 'configmap/big', '-o=jsonpath={.data.big}'], { env: kobe.env })
  const value = 'x'.repeat(60 * 1024)
  let running: Running

  beforeAll(async () => {
    running = await up()
  })
  afterAll(() => kobe.dispose())

  test('serves the web page', async () => {
    const page = await fetch(/Web page: (\S+)/.exec(running.output())![1]!)
    expect(await page.text()).toContain('Log in to Kobe')
  })

  test('leases a cluster that accepts and returns 60 KiB of YAML', async () => {
    await kobe.cliOk('lease', 'ci-small', '--kubeconfig', kubeconfig)

    // kubectl converts YAML to JSON before it sends it, so the test makes the request itself.
    const { clusters, users } = parse(readFileSync(kubeconfig, 'utf8'))
    const { server, 'certificate-authority-data': ca } = clusters[0].cluster
    const applied = await request(`${server}/api/v1/namespaces/default/configmaps/big?fieldManager=test`, {
      method: 'PATCH',
      dispatcher: new Agent({ connect: { ca: Buffer.from(ca, 'base64') } }),
      headers: {
        authorization: `Bearer ${users[0].user.token}`,
        'content-type': 'application/apply-patch+yaml',
        accept: 'application/yaml',
      },
      body: `apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: big\ndata:\n  big: ${value}\n`,
    })
    expect(applied.headers['content-type']).toBe('application/yaml')
    expect(parse(await applied.body.text())).toMatchObject({ data: { big: value } })
    expect(await storedValue()).toBe(value)
  })

  test('its cluster loads CEL, RE2 and the signer when they are needed', async () => {
    const guest = (...args: string[]) => kubectl(kubeconfig, args, { env: kobe.env })
    const create = (object: object) =>
      kubectl(kubeconfig, ['create', '-f', '-'], { env: kobe.env, input: JSON.stringify(object) })
    const rules = [{ rule: "self.metadata.name.matches('^small')" }]
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-validations': rules } }
    const crd = widgetCrd()
    await create({ ...crd, spec: { ...crd.spec, versions: [{ name: 'v1', served: true, storage: true, schema }] } })
    await guest('wait', '--for=condition=Established', 'crd/widgets.example.com')
    const widget = { apiVersion: 'example.com/v1', kind: 'Widget', metadata: { name: 'big' } }
    await expect(create(widget)).rejects.toThrow('failed rule')

    const { request } = await certificateRequest('CN=ada')
    const spec = { request, signerName: 'kubernetes.io/kube-apiserver-client', usages: ['client auth'] }
    await create({
      apiVersion: 'certificates.k8s.io/v1',
      kind: 'CertificateSigningRequest',
      metadata: { name: 'ada' },
      spec,
    })
    await guest('certificate', 'approve', 'ada')
    await guest('wait', '--for=jsonpath={.status.certificate}', 'csr/ada', '--timeout=50s')
  })

  test('rolls a pool to a new version, and leaves the leased cluster alone', async () => {
    await host('patch', 'clusterpool/ci-small', '--type=merge', '-p={"spec":{"cluster":{"version":"v1.34.1"}}}')
    const versions = '-o=jsonpath={.items[?(@.status.phase=="Ready")].status.createdWith.cluster.version}'
    await expect.poll(() => host('get', 'clusterinstances', versions), PATIENTLY).toBe('v1.34.1 v1.34.1')
    expect(await storedValue()).toBe(value)
  })

  test('keeps the lease and its data after kill -9', async () => {
    running.child.kill('SIGKILL')
    await running.exited
    running = await up()
    expect(await storedValue()).toBe(value)
  })

  test('rolls the demo workers to a new offering', async () => {
    const quick = [CLOUD_ANNOTATIONS.stopTime, CLOUD_ANNOTATIONS.startTime].map((key) => `${key}=50ms`)
    await host('annotate', 'configmap/machines', ...quick)
    await expect
      .poll(() => host('get', 'managedcluster/demo', '-o=jsonpath={.status.state}'), PATIENTLY)
      .toBe('Running')
    await kobe.cliOk(
      'node',
      'rollout',
      'demo',
      '--group=workers',
      '--offering=large',
      '--max-unavailable=2',
      '--no-wait',
    )
    const status = async () => JSON.parse(await host('get', 'nodeoperations', '-o=json')).items[0]?.status
    await expect.poll(status, PATIENTLY).toMatchObject({ phase: 'Succeeded' })
    expect((await status()).counts.done).toBeGreaterThan(1)
  })

  test('kobe down stops it', async () => {
    await kobe.cliOk('down')
    expect(await running.exited).toBe(0)
    await expect(host('get', 'clusterpools')).rejects.toThrow(/refused|no such file/)
  })
})
