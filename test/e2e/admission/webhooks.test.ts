/** Webhooks in a process beside `kobe up`, as kubectl shows them. The exact answers are compared by `npm run conformance`. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import {
  configuration,
  machinesCrd,
  patched,
  rule,
  startWebhookServer,
  type WebhookServer,
  webhookAt,
} from '../../support/fakes/admission-server.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { blocksOf } from '../../support/harness/manual.ts'
import { needs } from '../../support/needs.ts'
import { KUBECTL, kubectl, run } from '../../support/run.ts'

const example = (language: string): string =>
  blocksOf('docs/reference/admission.md')
    .find((block) => block.language === language)!
    .lines.join('\n')

describe.runIf(needs('kubectl'))('a leased cluster', () => {
  let kobe: TestKobe
  let hooks: WebhookServer
  let kubeconfig: string
  const guest = (...args: string[]) => kubectl(kubeconfig, args, { env: kobe.env })
  const apply = (object: object, to = kubeconfig) =>
    kubectl(to, ['apply', '--warnings-as-errors', '-f', '-'], { env: kobe.env, input: JSON.stringify(object) })
  const lease = async (...args: string[]) => (await kobe.json<{ kubeconfigPath: string }>(...args)).kubeconfigPath

  beforeAll(async () => {
    hooks = await startWebhookServer({
      sidecar: () => patched({ op: 'add', path: '/spec/containers/-', value: { name: 'sidecar', image: 'proxy' } }),
    })
    kobe = createTestKobe()
    await kobe.up(['--no-strict'])
    await kubectl(`${kobe.dir}/.kobe/host.kubeconfig`, ['apply', '-f', '-'], { env: kobe.env, input: example('yaml') })
    kubeconfig = await lease('lease', 'ci-small', '--name', 'first')
  })
  afterAll(async () => {
    await kobe.dispose()
    await hooks[Symbol.asyncDispose]()
  })

  test('refuses a request whose webhook nobody serves', async () => {
    const url = `https://127.0.0.1:${hooks.closedPort}`
    await apply(configuration('Validating', 'closed', [webhookAt({ ...hooks, url }, 'validate')]))
    await expect(guest('create', 'configmap', 'a')).rejects.toThrow(
      `Internal error occurred: failed calling webhook "validate.example.com": failed to call webhook: Post "${url}/validate?timeout=10s": dial tcp 127.0.0.1:${hooks.closedPort}: connect: connection refused`,
    )
    await guest('delete', 'validatingwebhookconfiguration', 'closed')
    expect(await guest('create', 'configmap', 'a')).toContain('created')
  })

  test('has the pods of a Deployment mutated, and asks before kubectl exec', async () => {
    await apply(
      configuration('Mutating', 'sidecar', [webhookAt(hooks, 'sidecar', { rules: [rule('pods', 'CREATE')] })]),
    )
    await apply(
      configuration('Validating', 'exec', [webhookAt(hooks, 'deny', { rules: [rule('pods/exec', 'CONNECT')] })]),
    )
    await guest('create', 'deployment', 'web', '--image=web')
    await guest('rollout', 'status', 'deployment/web', '--timeout=55s')
    expect(await guest('get', 'pods', '-o=jsonpath={.items[*].spec.containers[*].name}')).toBe('web sidecar')
    await expect(guest('exec', 'deployment/web', '--', 'ls')).rejects.toThrow(
      'admission webhook "deny.example.com" denied the request: not today',
    )
  })

  test('reads and writes a custom resource through its other version', async () => {
    await apply(machinesCrd('case.example', { url: `${hooks.url}/convert`, caBundle: hooks.caBundle }))
    await apply({
      apiVersion: 'case.example/v1beta1',
      kind: 'Machine',
      metadata: { name: 'm' },
      spec: { host: 'a.example', port: 6443 },
    })
    expect(await guest('get', 'machines.v1beta2.case.example', 'm', '-o=jsonpath={.spec}')).toBe(
      '{"endpoint":"a.example:6443"}',
    )
    await guest('patch', 'machines.v1beta2.case.example', 'm', '--type=merge', '-p={"spec":{"endpoint":"b.example:1"}}')
    expect(await guest('get', 'machines.v1beta1.case.example', 'm', '-o=jsonpath={.spec}')).toBe(
      '{"host":"b.example","port":1}',
    )
  })

  test('passes over a webhook behind a Service with a warning, unless its pool is strict', async () => {
    const clientConfig = { service: { namespace: 'operator', name: 'manager' } }
    const webhook = webhookAt(hooks, 'gadgets', {
      name: 'gadgets.example.org',
      clientConfig,
      rules: [rule('secrets', 'CREATE')],
    })
    const strict = await lease('lease', 'strict')
    async function createSecret(path: string) {
      await apply(configuration('Validating', 'chart', [webhook]), path)
      return await run(KUBECTL, ['--kubeconfig', path, 'create', 'secret', 'generic', 'a'], { env: kobe.env })
    }
    expect(await createSecret(kubeconfig)).toMatchObject({ code: 0, stderr: `${example('text')}\n` })
    expect(await createSecret(strict)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('service "manager" not found'),
    })
  })

  test('can be forked while a webhook denies everything, and the fork keeps that webhook', async () => {
    const rules = [{ apiGroups: ['*'], apiVersions: ['*'], resources: ['*/*'], operations: ['*'] }]
    await apply(configuration('Validating', 'all', [webhookAt(hooks, 'deny/all', { rules })]))
    const fork = await lease('lease', '--from', 'first', '--name', 'fork')
    expect(await kubectl(fork, ['get', 'configmap', 'a', '-o=name'], { env: kobe.env })).toContain('configmap/a')
    await expect(kubectl(fork, ['delete', 'configmap', 'a'], { env: kobe.env })).rejects.toThrow('denied the request')
  })
})
