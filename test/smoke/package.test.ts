/** Runs what users install: the compiled files, with only the packages that package.json declares as dependencies. */
import { cpSync, existsSync, globSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { Agent, request } from 'undici'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { createTestKobe } from '../support/kobe.ts'
import { needs } from '../support/needs.ts'
import { eventually, kubectl, NODE, ok, ROOT, start } from '../support/run.ts'

const project = createTestKobe()
const installed = join(project.dir, 'node_modules', 'kobe')
const inProject = { cwd: project.dir, env: project.env }

beforeAll(async () => {
  const { files, dependencies } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'))
  for (const name of ['package.json', ...files].filter((name) => name !== 'dist'))
    cpSync(join(ROOT, name), join(installed, name), { recursive: true })
  await ok(NODE, [join(ROOT, 'scripts', 'build.ts'), installed], { timeoutMs: 110_000 })
  for (const name of Object.keys(dependencies)) {
    const link = join(project.dir, 'node_modules', name)
    mkdirSync(dirname(link), { recursive: true })
    symlinkSync(join(ROOT, 'node_modules', name), link)
  }
})
afterAll(() => project.dispose())

describe('the built package', () => {
  test('contains every source file and no test', () => {
    const sources = globSync('**/*.ts', { cwd: join(ROOT, 'src') })
    const isBuilt = (file: string) => existsSync(join(installed, 'dist', file.replace(/\.ts$/, '.js')))
    expect(sources.filter(isBuilt)).toEqual(sources.filter((file) => !file.endsWith('.test.ts')))
  })

  test('reaches AWS and reads exec and OIDC kubeconfigs with the packages that it bundles', async () => {
    const program = join(import.meta.dirname, 'use-vendored.fixture.mjs')
    const result = JSON.parse(await ok(NODE, [program, join(installed, 'dist')], inProject))
    expect(result).toEqual({ signedFor: ['autoscaling', 'ec2', 's3'], exec: 'Bearer from-plugin', oidc: true })
    const read = (file: string) => readFileSync(join(installed, 'dist', file), 'utf8')
    expect(read('vendor/LICENSES.txt')).toMatch(/^@aws-sdk\/client-ec2 .*Apache License/ms)
    const importsPackage = (file: string) => /(from |import\()'@(aws-sdk|kubernetes)\//.test(read(file))
    expect(globSync('**/*.js', { cwd: join(installed, 'dist'), exclude: ['vendor'] }).filter(importsPackage)).toEqual(
      [],
    )
  })

  test.runIf(needs('kubectl'))('leases a cluster that accepts and returns 60 KiB of YAML', async () => {
    const bin = join(installed, 'bin', 'kobe.js')
    const up = start(NODE, [bin, 'up', '--http-port', '0', '--https-port', '0'], inProject)
    await eventually('kobe up is ready', 90_000, async () => up.child.exitCode !== null || /is ready/.test(up.output()))
    expect(up.output()).toContain('Kobe is ready')
    const kubeconfig = join(project.dir, 'kubeconfig')
    await ok(NODE, [bin, 'lease', 'ci-small', '--kubeconfig', kubeconfig], inProject)

    // kubectl converts YAML to JSON before it sends it, so the test makes the request itself.
    const value = 'x'.repeat(60 * 1024)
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
    expect(await kubectl(kubeconfig, ['get', 'configmap', 'big', '-o', 'jsonpath={.data.big}'])).toBe(value)
  })
})
