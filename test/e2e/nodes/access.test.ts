/** From an administrator's kubeconfig to a registered cluster, with the commands of the guide. The demo's host is that cluster. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { SECRETS } from '../../../src/api/builtin/core.ts'
import { CLUSTER_ROLES } from '../../../src/api/builtin/rbac.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { ACCOUNT, isOfAccount } from '../../../src/core/access/cluster-account.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { secretText } from '../../../src/kube/secret-data.ts'
import { sendJson, startScriptedServer } from '../../support/fakes/scripted-server.ts'
import { createTestCertificates } from '../../support/fixtures/certificates.ts'
import { DEMO, type FastDemo, PATIENCE_MS, startFastDemo } from '../../support/harness/fast-demo.ts'
import { needs } from '../../support/needs.ts'
import { kubectl } from '../../support/run.ts'

const [DRY_RUN = '', SET = '', REMOVE = ''] = [
  'kobe cluster create prod --admin-kubeconfig ./admin.yaml --provider reboot --dry-run',
  'kobe cluster set prod --kubeconfig ./prod.yaml',
  'kubectl --kubeconfig ./admin.yaml delete namespace,clusterrolebinding,clusterrole,rolebinding,role -A -l app.kubernetes.io/managed-by=kobe-access',
].map((command) => command.replace(/^kobe /, ''))
const CREATE = 'cluster create prod --admin-kubeconfig ./admin.yaml --provider simulated --group workers=worker'
const { namespace } = DEMO

describe.runIf(needs('kubectl'))('access to a cluster', { timeout: PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let demo: FastDemo
  let admin: string
  const write = (name: string, text: string) => writeFileSync(join(demo.kobe.dir, name), text)
  const roles = async () =>
    (await demo.client.list(CLUSTER_ROLES)).items.filter(isOfAccount).map(({ metadata }) => metadata)
  const prod = () => demo.client.get(MANAGED_CLUSTERS, { name: 'prod', namespace })
  const uploadRef = async () => ({ name: (await prod()).spec.connection.kubeconfigSecretRef!.name, namespace })
  const uploaded = async () => secretText(await demo.client.get(SECRETS, await uploadRef()), 'kubeconfig')!
  const says = (code: number, text: string) => ({ code, output: expect.stringContaining(text) })

  function withUser(user: object): string {
    const config = parse(admin)
    config.users[0].user = user
    return stringify(config)
  }

  async function may(verb: string, group: string, resource: string): Promise<boolean> {
    const client = cleanup.adopt(createKubeClient({ kubeconfig: await uploaded() }), (it) => it.close())
    const spec = { resourceAttributes: { verb, group, resource, namespace: 'kube-system' } }
    const review = await client.raw('POST', '/apis/authorization.k8s.io/v1/selfsubjectaccessreviews', { spec })
    return (review as { status: { allowed: boolean } }).status.allowed
  }
  const rights = () =>
    Promise.all([may('get', '', 'secrets'), may('create', 'batch', 'jobs'), may('patch', 'apps', 'deployments')])

  beforeAll(async () => {
    demo = await startFastDemo(cleanup, { realControllers: true })
    admin = readFileSync(demo.kobe.hostKubeconfig, 'utf8')
    write('admin.yaml', admin)
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync())

  test('a dry run prints the manifests, and a foreign role of the same name stops the command; neither changes anything', async () => {
    const { items } = parse(await demo.kobe.cliOk(...DRY_RUN.split(' ')))
    const metadata = expect.objectContaining({ name: 'kobe-access-reboot', namespace: 'kube-system' })
    expect(items).toContainEqual(expect.objectContaining({ kind: 'Role', metadata }))
    const foreign = { name: 'kobe-access-start-first' }
    await demo.client.create(CLUSTER_ROLES, { metadata: foreign })
    expect(await demo.cli(`${CREATE} --start-first`)).toMatchObject(says(1, 'this command did not create it'))
    expect(await roles()).toEqual([])
    await demo.client.delete(CLUSTER_ROLES, foreign)
  })

  test('a refused credential registers nothing', async () => {
    const stringData = { kubeconfig: withUser({ token: 'outdated' }) }
    await demo.client.create(SECRETS, { metadata: { name: 'kc', namespace }, stringData })
    expect(await demo.cli('cluster create prod --kubeconfig-secret kc --provider simulated')).toMatchObject(
      says(11, '401'),
    )
    await expect(prod()).rejects.toMatchObject({ code: 'NotFound' })
  })

  test('a token that its server refuses is revoked', async () => {
    const { ca, server } = await createTestCertificates()
    const proxy = await startScriptedServer((_request, response) => sendJson(response, 401, {}), server)
    cleanup.defer(proxy.close)
    write('proxy.pem', ca)
    expect(await demo.cli(`${CREATE} --account-server ${proxy.url} --account-ca-file proxy.pem`)).toMatchObject(
      says(1, `${proxy.url} refuses the account's token`),
    )
    await expect(demo.client.get(SECRETS, ACCOUNT)).rejects.toMatchObject({ code: 'NotFound' })
    await expect(prod()).rejects.toMatchObject({ code: 'NotFound' })
  })

  test("Kobe gets only the account's token, which is enough for a restart", async () => {
    expect(await demo.cli(CREATE)).toMatchObject({ code: 0 })
    const token = secretText(await demo.client.get(SECRETS, ACCOUNT), 'token')
    expect(parse(await uploaded()).users).toEqual([{ name: 'kobe-access', user: { token } }])
    expect(await rights()).toEqual([false, false, false])
    await expect.poll(async () => (await prod()).status?.state, { timeout: PATIENCE_MS }).toBe('Running')
    expect(await demo.cli('node rollout prod --restart --node worker-1')).toMatchObject({ code: 0 })
  })

  test('another run adds roles, replaces a deleted token, and leaves the rest', async () => {
    const [before] = await roles()
    await demo.client.delete(SECRETS, ACCOUNT)
    write('checks.yaml', 'healthChecks: [{name: smoke, type: job, job: {template: {}}}]')
    expect(await demo.cli(`${CREATE} --start-first -f checks.yaml`)).toMatchObject(says(0, 'already registered'))
    expect(await rights()).toEqual([false, true, true])
    expect(await roles()).toContainEqual(before)
  })

  test('a changed Secret is used without waiting for the old session to time out', async () => {
    const ready = async () => (await prod()).status?.conditions?.find(({ type }) => type === 'Ready')?.status
    const [good, bad] = [await uploaded(), withUser({ token: 'outdated' })]
    await demo.client.patch(SECRETS, await uploadRef(), { type: 'merge', body: { stringData: { kubeconfig: bad } } })
    await expect.poll(ready, { timeout: 50_000 }).toBe('Unknown')
    write('prod.yaml', bad)
    expect(await demo.cli(SET)).toMatchObject(says(11, '401'))
    write('prod.yaml', good)
    expect(await demo.cli(SET)).toMatchObject({ code: 0 })
    await expect.poll(ready, { timeout: 50_000 }).toBe('True')
  })

  test('missing rights are a warning, and the account can be removed', async () => {
    await demo.client.delete(CLUSTER_ROLES, { name: 'kobe-access-nodes' })
    expect(await demo.cli(SET)).toMatchObject(says(0, 'Kobe cannot read the cluster yet'))
    await kubectl(demo.kobe.hostKubeconfig, REMOVE.split(' ').slice(3))
    expect(await roles()).toEqual([])
  })
})
