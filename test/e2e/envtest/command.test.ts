/** `kobe envtest` of the built package, with the commands of its guide. test/release/envtest/guide.test.ts runs those that need Go. */
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { connect } from 'node:http2'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { parseEnv } from 'node:util'
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'
import { configuration, rule, startWebhookServer, VALIDATING, webhookAt } from '../../support/fakes/admission-server.ts'
import { installPackage } from '../../support/harness/built-package.ts'
import { followGuide } from '../../support/harness/follow-guide.ts'
import { blocksOf, commandsIn } from '../../support/harness/manual.ts'
import { needs } from '../../support/needs.ts'
import { eventually, KUBECTL, NODE, ok, run, start } from '../../support/run.ts'
import { startEnvironment } from './environment.ts'

const PACKAGE = `"${NODE}" "${join(import.meta.dirname, 'package.fixture.ts')}"`
const DEFAULT = '/api/v1/namespaces/default'
const POD = { metadata: { name: 'web' }, spec: { containers: [{ name: 'web', image: 'web' }] } }
const PATIENTLY = { timeout: 60_000 }

const project = mkdtempSync(join(tmpdir(), 'kobe-operator-'))
const temporary = join(project, "user's tmp")
const options = {
  cwd: project,
  env: { HOME: project, TMPDIR: temporary, PATH: `${project}${delimiter}${process.env['PATH']}` },
  timeoutMs: 150_000,
}
const shell = (script: string) => run('sh', ['-c', script], options)
const blockWith = (text: string) =>
  blocksOf('docs/guides/envtest.md').find(({ lines }) => lines.some((line) => line.includes(text)))!
const guide = (text: string) => commandsIn(blockWith(text)).join('\n')
const install = async (flags = '') => parseEnv(await ok('sh', ['-c', `${guide('--install bin')} ${flags}`], options))

beforeAll(async () => {
  mkdirSync(temporary)
  writeFileSync(join(project, 'kobe'), `#!/bin/sh\nexec "${NODE}" "${await installPackage(project)}" "$@"\n`, {
    mode: 0o755,
  })
  const recipe = `KUBEBUILDER_ASSETS="$(shell echo bin/k8s)" sh -c 'for each in 1 2 3 4; do ${PACKAGE} & done; wait'`
  writeFileSync(join(project, 'Makefile'), `test:\n\t@${recipe}\n`)
})
afterEach(async () => {
  await expect.poll(() => ok('ps', ['-eww', '-o', 'args=']), PATIENTLY).not.toContain(project)
  expect(readdirSync(temporary).filter((name) => name.startsWith('kobe'))).toEqual([])
})
afterAll(() => rmSync(project, { recursive: true, force: true }))

test('four packages get a server each, although the Makefile names other binaries', async () => {
  const { code, stdout, stderr } = await shell(guide('make test'))
  expect([code, stdout.match(/^ok/gm)?.length, stderr]).toEqual([
    0,
    4,
    'kobe: the tests used 4 API servers with the API of Kubernetes v1.36.3\n',
  ])
  expect(readdirSync(temporary)).toEqual([])
})

test('installs the stand-ins for an IDE and for Java, and removes them again', async () => {
  const assets = 'for assets in "$KUBE_API_TEST_DIR"/k8s/*; do :; done'
  const script = `${assets}\nTEST_ASSET_ETCD="$assets/etcd" TEST_ASSET_KUBE_APISERVER="$assets/kube-apiserver" ${PACKAGE}`
  writeFileSync(join(project, 'mvn'), `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  await followGuide(['--install bin', 'mvn test', 'rm -rf'].map(blockWith), options)
  expect(['bin/kobe-envtest', '.kobe-kube-api-test'].filter((name) => existsSync(join(project, name)))).toEqual([])
})

test("returns the command's exit code, and says that it started no server", async () => {
  const result = await shell(`kobe envtest sh -c 'echo $USE_EXISTING_CLUSTER; exit 7'`)
  expect(result).toEqual({
    code: 7,
    stdout: 'false\n',
    stderr: expect.stringMatching(/no test started an API server.*\n.*an existing cluster/),
  })
  expect((await shell('kobe envtest')).code).toBe(2)
})

test('names an unsupported flag, and fails even if the suite passes', async () => {
  const suite = `sh -c '${PACKAGE} --v 2 --feature-gates=Shiny=true; true'`
  expect(await shell(`kobe envtest -- ${suite}`)).toEqual({
    code: 125,
    stdout: '',
    stderr: expect.stringContaining('does not support --feature-gates=Shiny=true\n'),
  })
  expect(await shell(`kobe envtest --ignore-flag feature-gates -- ${suite}`)).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/^ok/),
  })
})

test('fails a suite that passed without Kobe', async () => {
  expect((await shell('kobe envtest true')).code).toBe(125)
  expect((await shell('kobe envtest --require-server true')).code).toBe(125)
  expect((await shell('kobe envtest --no-require-server true')).code).toBe(0)
})

test.runIf(needs('kubectl'))("reaches the caller's own cluster only with USE_EXISTING_CLUSTER", async () => {
  await using own = await startEnvironment(await install())
  const kubeconfig = join(project, 'own.kubeconfig')
  writeFileSync(kubeconfig, own.kubeconfig)
  const create = `KUBECONFIG=${kubeconfig} kobe envtest -- "${KUBECTL}" create configmap x`
  expect(await shell(create)).toMatchObject({ code: 1, stderr: expect.stringContaining('127.0.0.1:1') })
  expect(await shell(`USE_EXISTING_CLUSTER=true ${create}`)).toMatchObject({ code: 0, stdout: 'configmap/x created\n' })
  const inPod = await shell('KUBERNETES_SERVICE_HOST=127.0.0.1 kobe envtest -- printenv KUBERNETES_SERVICE_HOST')
  expect(inPod.stdout).toBe('')
})

test('accepts flags that ask for the defaults, and says what audit flags and all APIs lack', async () => {
  const flags = [
    '--feature-gates=DynamicResourceAllocation=true,APIServingWithRoutine=false',
    '--runtime-config=api/all=true,batch/v1=true,resource.k8s.io/v1beta1=false',
    '--audit-log-path=audit.log --audit-log-maxage=0',
    '--enable-admission-plugins=OwnerReferencesPermissionEnforcement',
  ]
  const { code, stderr } = await shell(`kobe envtest -- ${PACKAGE} ${flags.join(' ')}`)
  expect([code, stderr]).toEqual([0, expect.stringMatching(/no audit log.*\n.*no alpha or beta API/)])
})

test('refuses a plugin that is both enabled and disabled', async () => {
  const { stderr } = await shell(`kobe envtest -- ${PACKAGE} --enable-admission-plugins=ServiceAccount`)
  expect(stderr).toContain('kobe: ServiceAccount is in both')
})

async function hanging(script: string) {
  const kobe = start('sh', ['-c', `HANG=1 exec kobe envtest -- ${script}`], options)
  return {
    kobe,
    pid: Number(await eventually('the package runs', 60_000, async () => /ok (\d+)/.exec(kobe.output())?.[1])),
  }
}

test('leaves nothing after Ctrl-C', async () => {
  const { kobe } = await hanging(PACKAGE)
  kobe.child.kill('SIGINT')
  expect(await kobe.exited).toBe(130)
})

test('servers end with a package that is killed, while the command goes on', async () => {
  const { kobe, pid } = await hanging(`sh -c '${PACKAGE}; exec tail -f /dev/null'`)
  const processes = () => ok('ps', ['-eww', '-o', 'args='])
  expect(await processes()).toContain(temporary)
  process.kill(pid, 'SIGKILL')
  await expect.poll(processes, PATIENTLY).not.toContain(temporary)
  kobe.child.kill('SIGTERM')
  await kobe.exited
})

test('the next run removes the folder of a killed one', async () => {
  await shell(`kobe envtest -- sh -c 'kill -KILL $PPID'`)
  expect(readdirSync(temporary).filter((name) => name.startsWith('kobe'))).toHaveLength(1)
  expect((await shell('kobe envtest --no-require-server -- true')).code).toBe(0)
  expect(readdirSync(temporary).filter((name) => name.startsWith('kobe'))).toEqual([])
})

test('does not install over real binaries', async () => {
  const { code } = await shell('mkdir real && echo real > real/etcd && kobe envtest --install real')
  expect([code, readdirSync(join(project, 'real')), readFileSync(join(project, 'real/etcd'), 'utf8')]).toEqual([
    1,
    ['etcd'],
    'real\n',
  ])
})

test('has users and webhooks, and keeps its objects across a restart', async () => {
  await using environment = await startEnvironment(await install())
  const { admin } = environment
  const ada = await environment.addUser('ada')
  expect((await ada('GET', `${DEFAULT}/pods`)).json.message).toContain('User "ada" cannot list')
  await using hooks = await startWebhookServer()
  await admin(
    'POST',
    VALIDATING,
    configuration('Validating', 'deny', [webhookAt(hooks, 'deny', { rules: [rule('pods', 'CREATE')] })]),
  )
  await environment.restart()
  expect((await admin('POST', `${DEFAULT}/pods`, POD)).json.message).toContain('denied the request')
})

test("runs no controllers, and follows envtest's flags", async () => {
  await using environment = await startEnvironment(await install())
  const json = async (...call: Parameters<typeof environment.admin>) => (await environment.admin(...call)).json
  await json('POST', '/api/v1/namespaces', { metadata: { name: 'test' } })
  await json('DELETE', '/api/v1/namespaces/test')
  await json('POST', `${DEFAULT}/resourcequotas`, { metadata: { name: 'none' }, spec: { hard: { pods: '0' } } })
  expect((await json('POST', `${DEFAULT}/pods`, POD)).spec.serviceAccountName).toBeUndefined()
  expect((await json('GET', `${DEFAULT}/services/kubernetes`)).spec.clusterIP).toBe('10.0.0.1')
  expect((await json('GET', '/apis/rbac.authorization.k8s.io/v1/clusterroles/view')).rules).toBeFalsy()
  expect((await json('POST', `${DEFAULT}/serviceaccounts`, { metadata: { name: 'default' } })).kind).toBe(
    'ServiceAccount',
  )
  const { token } = (await json('POST', `${DEFAULT}/serviceaccounts/default/token`, {})).status
  const review = await json('POST', '/apis/authentication.k8s.io/v1/tokenreviews', { spec: { token } })
  expect(review.status.audiences).toEqual([expect.stringContaining('https://127.0.0.1:')])
  expect((await json('GET', '/api/v1/namespaces/test')).status.phase).toBe('Terminating')
})

test('starts without a client CA, and then trusts no certificate', async () => {
  await using environment = await startEnvironment(await install(), ['--client-ca-file='])
  expect((await environment.admin('GET', DEFAULT)).status).toBe(401)
})

test('reports a client of etcd', async () => {
  const variables = await install()
  await using environment = await startEnvironment(variables)
  connect(environment.etcdUrl).on('error', () => undefined)
  const log = join(variables['KUBEBUILDER_ASSETS']!, 'kobe-envtest.log')
  await expect.poll(() => readFileSync(log, 'utf8'), PATIENTLY).toContain('refused: a program connected to etcd')
})

test('refuses a second API server on one etcd, and ends the first with its etcd', async () => {
  const variables = await install()
  await using environment = await startEnvironment(variables)
  const { stderr } = await shell(`kobe envtest -- ${PACKAGE} --etcd-servers=${environment.etcdUrl}`)
  expect(stderr).toContain('kobe: two API servers cannot share one etcd')
  await environment.stopEtcd()
  const log = join(variables['KUBEBUILDER_ASSETS']!, 'kobe-envtest.log')
  await expect.poll(() => readFileSync(log, 'utf8'), PATIENTLY).toContain('failed: etcd was stopped')
  await expect(environment.admin('GET', DEFAULT)).rejects.toMatchObject({
    code: expect.stringMatching(/^ECONN(REFUSED|RESET)$/),
  })
})

test('names an unsupported flag of etcd', async () => {
  const { code, stderr } = await shell(
    `kobe envtest -- sh -c '"$TEST_ASSET_ETCD" --log-level=warn -wal-dir w --max-request-bytes=9; true'`,
  )
  expect([code, stderr]).toEqual([125, expect.stringContaining('etcd does not support --max-request-bytes\n')])
})

test('starts with a Service range that it was told to ignore', async () => {
  const flag = 'service-cluster-ip-range'
  expect((await shell(`kobe envtest --ignore-flag ${flag} -- ${PACKAGE} --${flag}=10.0.0.0/8`)).code).toBe(0)
})

test("gives each run its own key in Go's test cache, and keeps the user's settings", async () => {
  const setting = async () => (await shell('GODEBUG=panicnil=1 kobe envtest -- printenv GODEBUG')).stdout
  const first = await setting()
  expect(first).toMatch(/^panicnil=1,kobe=/)
  expect(await setting()).not.toBe(first)
})

test.each([
  ['--gc', 'Pending'],
  ['--workloads', 'Running'],
])('with %s, a pod is %s, and its namespace can be deleted', async (flag, phase) => {
  await using environment = await startEnvironment(await install(flag))
  const { admin } = environment
  const space = '/api/v1/namespaces/test'
  const spec = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
  await admin('POST', '/api/v1/namespaces', { metadata: { name: 'test' } })
  expect((await admin('POST', `${space}/persistentvolumeclaims`, { metadata: { name: 'data' }, spec })).status).toBe(
    201,
  )
  await admin('POST', `${space}/pods`, POD)
  await expect.poll(async () => (await admin('GET', `${space}/pods/web`)).json.status.phase, PATIENTLY).toBe(phase)
  await admin('DELETE', space)
  await expect.poll(async () => (await admin('GET', space)).status, PATIENTLY).toBe(404)
})

test('with --workloads, a bound claim and its volume grow', async () => {
  await using environment = await startEnvironment(await install('--workloads'))
  const { admin } = environment
  const claims = `${DEFAULT}/persistentvolumeclaims`
  const read = async () => (await admin('GET', `${claims}/data`)).json
  await admin('POST', '/apis/storage.k8s.io/v1/storageclasses', {
    metadata: { name: 'growing' },
    provisioner: 'disk',
    allowVolumeExpansion: true,
  })
  const claim = (storage: string, volumeName?: string) => ({
    metadata: { name: 'data' },
    spec: {
      accessModes: ['ReadWriteOnce'],
      storageClassName: 'growing',
      volumeName,
      resources: { requests: { storage } },
    },
  })
  await admin('POST', claims, claim('1Gi'))
  await expect.poll(read, PATIENTLY).toMatchObject({ status: { phase: 'Bound' } })
  const { volumeName } = (await read()).spec
  await admin('PUT', `${claims}/data`, claim('2Gi', volumeName))
  await expect.poll(read, PATIENTLY).toMatchObject({ status: { capacity: { storage: '2Gi' } } })
  expect((await admin('GET', `/api/v1/persistentvolumes/${volumeName}`)).json.spec.capacity.storage).toBe('2Gi')
})

test.each([
  [{}, '0 nodes, 0 ready'],
  [{ workloads: true }, '3 nodes, 1 ready'],
])('kobe/control-plane with %j has %s', async (settings, stdout) => {
  copyFileSync(join(import.meta.dirname, 'library.fixture.mjs'), join(project, 'library.mjs'))
  expect(await run(NODE, ['library.mjs', JSON.stringify(settings)], options)).toEqual({ code: 0, stdout, stderr: '' })
})
