/** A member that runs from `dist` behaves like its sources, including the modules that it loads lazily. */
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type HostHandle, startHost } from '../../../../src/backends/embedded/host-process.ts'
import { programIn } from '../../../../src/backends/embedded/processes/package-copy.ts'
import { requestWithKubeconfig } from '../../../contract/server-harness.ts'
import { ok, ROOT } from '../../../support/run.ts'

const PROGRAM = programIn(ROOT, 'member-process')
let folder: string
let host: HostHandle

const call = (method: string, path: string, body?: unknown) =>
  requestWithKubeconfig(host.kubeconfig, method, path, body)

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'kobe-built-member-'))
  host = await startHost({ stateDir: join(folder, 'host'), storage: 'sqlite' })
}, 120_000)
afterAll(async () => {
  await host?.destroy()
  await rm(folder, { recursive: true, force: true })
})

test('a member of a clone runs from the build that setup has made', async () => {
  expect(await ok('ps', ['-ww', '-o', 'args=', '-p', String(host.pid)])).toContain(PROGRAM)
})

test('it contains the lazily loaded modules: rules, patterns, access, documents, tokens', async () => {
  const schema = {
    type: 'object',
    'x-kubernetes-validations': [{ rule: "self.metadata.name.matches('^a+$')", message: 'not an a' }],
  }
  const crd = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'things.example.com' },
    spec: {
      group: 'example.com',
      scope: 'Cluster',
      names: { plural: 'things', kind: 'Thing' },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: schema } }],
    },
  }
  const thing = (name: string) => ({ apiVersion: 'example.com/v1', kind: 'Thing', metadata: { name } })
  const review = {
    apiVersion: 'authorization.k8s.io/v1',
    kind: 'SubjectAccessReview',
    spec: { user: 'ann', resourceAttributes: { verb: 'get', resource: 'pods', namespace: 'default' } },
  }
  const token = { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: {} }
  const answers = [
    await call('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', crd),
    await call('POST', '/apis/example.com/v1/things', thing('bbb')),
    await call('POST', '/apis/example.com/v1/things', thing('aaa')),
    await call('POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', review),
    await call('GET', '/openapi/v3/apis/apps/v1'),
    await call('POST', '/api/v1/namespaces/default/serviceaccounts/default/token', token),
  ]
  expect(answers.map(({ status }) => status)).toEqual([201, 422, 201, 201, 200, 201])
})

test('an idle member loads one file, without the simulation and, through node:http, undici', async () => {
  const code = await readFile(PROGRAM, 'utf8')
  expect(code.match(/from "(node:http"|\.)|function startSimulatedWorld/g)).toBeNull()
  expect(code).toContain('function startMemberServer')
})
