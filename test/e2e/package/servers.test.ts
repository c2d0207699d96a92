/** Each program of the package that serves the Kubernetes API is bundled in its own way, so each replays a share of the recorded answers. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { SECRETS } from '../../../src/api/builtin/core.ts'
import { withClusterPoolDefaults } from '../../../src/api/v1alpha1/defaults.ts'
import { KUBECONFIG_KEY, kubeconfigSecretName } from '../../../src/api/v1alpha1/labels.ts'
import { CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { secretText } from '../../../src/kube/secret-data.ts'
import { compareScenario, readExpectedDifferences, surprises } from '../../conformance/compare.ts'
import { SCENARIOS } from '../../conformance/scenarios/index.ts'
import { type Endpoint, Transport } from '../../conformance/transport.ts'
import { installPackage } from '../../support/harness/built-package.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { startSyncerFeatures } from '../../support/harness/syncer-features.ts'
import { NODE, start, until } from '../../support/run.ts'
import { startEnvironment } from '../envtest/environment.ts'

const cleanup = new AsyncDisposableStack()
const namespace = 'kobe-system'
let kobe: TestKobe
let bin: string
const inDist = (...path: string[]) => join(dirname(bin), '..', 'dist', ...path)

beforeAll(async () => {
  bin = await installPackage(cleanup.adopt(createTestKobe(), (it) => it.dispose()).dir)
  kobe = cleanup.adopt(createTestKobe({ root: join(dirname(bin), '..') }), (it) => it.dispose())
  await kobe.up(['--memory', '--no-pool'])
}, 300_000)
afterAll(() => cleanup.disposeAsync())

const clientOf = (kubeconfig: string) => cleanup.adopt(createKubeClient({ kubeconfig }), (it) => it.close())

function launch(stack: AsyncDisposableStack, ...args: string[]) {
  return stack.adopt(start(NODE, [bin, ...args], { cwd: kobe.dir, env: kobe.env }), async ({ child, exited }) => {
    child.kill('SIGTERM')
    await exited
  })
}

async function member(name: string, isolation: 'process' | 'shared'): Promise<string> {
  const host = clientOf(readFileSync(kobe.hostKubeconfig, 'utf8'))
  const backend = { type: 'embedded', embedded: { isolation, storage: 'memory' } } as const
  const spec = { size: 1, maxClusters: 1, backend, cluster: { version: 'v1.36.3' } }
  await host.create(CLUSTER_POOLS, withClusterPoolDefaults({ metadata: { name, namespace }, spec }))
  const ref = { name: kubeconfigSecretName(`pool-${name}-1`), namespace }
  return await until('the member runs', async () => secretText(await host.get(SECRETS, ref), KUBECONFIG_KEY))
}

/** Each starts a program, and returns an administrator's kubeconfig. */
const PROGRAMS: Record<string, (stack: AsyncDisposableStack) => Promise<string>> = {
  'the host API of kobe up': async () => readFileSync(kobe.hostKubeconfig, 'utf8'),
  'a member in its own process': () => member('own', 'process'),
  'a member in a shared process': () => member('shared', 'shared'),
  'kobe with-lease --local': async (stack) => {
    const job = launch(stack, 'with-lease', '--local', '--', 'sh', '-c', 'echo "<$KUBECONFIG>"; exec sleep 600')
    return readFileSync(await until('the job runs', () => /<(.+)>/.exec(job.output())?.[1]), 'utf8')
  },
  'kobe envtest': async (stack) =>
    stack.use(await startEnvironment(await kobe.json('envtest', '--install', 'envtest'))).kubeconfig,
  'kobe sync --control-plane': async (stack) => {
    const { kubeconfigPath } = await startSyncerFeatures('embedded', stack, undefined, async (command, signal) => {
      const sync = launch(
        stack,
        'sync',
        '--settings',
        command.settingsPath,
        '--control-plane',
        command.serverSettingsPath,
      )
      signal.addEventListener('abort', () => sync.child.kill('SIGTERM'))
      expect(await sync.exited, sync.output()).toBe(0)
    })
    return readFileSync(kubeconfigPath, 'utf8')
  },
  'kobe/control-plane': async (stack) => {
    const library: typeof import('../../../src/embedded-kubernetes/standalone/index.ts') = await import(
      inDist('standalone', 'index.js')
    )
    const { caCert, servingCert: cert, servingKey: key } = await library.createPki({ hosts: ['127.0.0.1'] })
    const tokens = [{ token: 'admin', user: 'admin', groups: ['system:masters'] }]
    const server = await library.startControlPlane({
      storage: { type: 'memory' },
      tls: { cert, key },
      clientCa: caCert,
      tokens,
    })
    stack.defer(() => server.close())
    return library.renderKubeconfig({ name: 'library', server: server.url, caCert, token: 'admin' })
  },
}

/** Returns the endpoint with a token. No recording can hold a signed token, so this also issues and reviews one. */
async function logIn(kubeconfig: string): Promise<Endpoint> {
  const client = clientOf(kubeconfig)
  const accounts = '/api/v1/namespaces/default/serviceaccounts'
  const metadata = { name: 'replay' }
  await client.raw('POST', accounts, { metadata })
  await client.raw('POST', '/apis/rbac.authorization.k8s.io/v1/clusterrolebindings', {
    metadata,
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'ServiceAccount', namespace: 'default', ...metadata }],
  })
  const { status } = (await client.raw('POST', `${accounts}/replay/token`, { spec: {} })) as {
    status: { token: string }
  }
  const review = await client.raw('POST', '/apis/authentication.k8s.io/v1/tokenreviews', {
    spec: { token: status.token },
  })
  expect(review).toMatchObject({ status: { authenticated: true } })
  const { clusters, users } = parse(kubeconfig)
  const ca = atob(clusters[0].cluster['certificate-authority-data'])
  return { url: client.server, ca, token: users[0].user.token ?? status.token }
}

/** The recorded scenario that needs each library in `dist/required`. `logIn` needs jose. */
const SCENARIO_OF = { 'yaml.js': 'bodies', 're2js.js': 'custom-resources', 'ws.js': 'watch-websocket' }
/** These need the parts of Kobe that are loaded late: CEL, and the validation of policies. */
const OTHER_SCENARIOS = ['large-integers', 'policy-writes']

const LISTS_ROOT_CA = {
  scenario: 'bodies',
  request: '21 GET /api/v1/namespaces/{ns}/configmaps',
  reason: 'The recorded server had no controller that puts kube-root-ca.crt into each namespace.',
}

async function replay(endpoint: Endpoint, name: string): Promise<void> {
  const verdicts = await compareScenario(endpoint, SCENARIOS.find((scenario) => scenario.name === name)!)
  expect(surprises(verdicts, [...(await readExpectedDifferences()), LISTS_ROOT_CA])).toEqual([])
}

describe.each(Object.entries(PROGRAMS))('%s', (_, startProgram) => {
  const stack = new AsyncDisposableStack()
  let endpoint: Endpoint
  beforeAll(async () => {
    endpoint = await logIn(await startProgram(stack))
  })
  afterAll(() => stack.disposeAsync())

  test.each([...Object.values(SCENARIO_OF), ...OTHER_SCENARIOS])('answers %s as recorded', (name) =>
    replay(endpoint, name),
  )

  test('converts YAML that is large enough for the worker thread', async () => {
    const transport = stack.adopt(new Transport(endpoint), (it) => it.close())
    const large = 'x'.repeat(100_000)
    const { text } = await transport.send({
      method: 'POST',
      path: '/api/v1/namespaces/default/configmaps',
      headers: { 'content-type': 'application/yaml', accept: 'application/yaml' },
      body: `metadata:\n  name: large\ndata:\n  large: ${large}\n`,
    })
    expect(text).toContain(`large: ${large}`)
  })
})

// IMPORTANT: this damages the package, so it comes last.
test('the share fails without any one of the libraries that are loaded late', async () => {
  expect(readdirSync(inDist('required')).sort()).toEqual(['jose.js', ...Object.keys(SCENARIO_OF)].sort())
  const [endpoint, unused] = [await logIn(await member('first', 'process')), await member('second', 'process')]
  for (const [library, scenario] of Object.entries(SCENARIO_OF)) {
    writeFileSync(inDist('required', library), '')
    await expect(replay(endpoint, scenario), library).rejects.toMatchObject({
      actual: expect.arrayContaining([expect.objectContaining({ scenario })]),
    })
  }
  writeFileSync(inDist('required', 'jose.js'), '')
  await expect(logIn(unused)).rejects.toThrow('replay/token')
})
