/** docs/guides/back-up-and-restore.md, by its own commands. */
import { rmSync, statSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { deployChart, NAMESPACE, startReplica } from '../../support/harness/helm.ts'
import { createTestKobe } from '../../support/harness/kobe.ts'
import { blockUnder, expectPrinted } from '../../support/harness/manual.ts'
import { type RealPair, startRealPair } from '../../support/harness/real-pair.ts'
import { shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { eventually, kubectl, ROOT, until } from '../../support/run.ts'
import { type AdminTarget, callApi, commandsUnder, guideEnvironment } from '../install/support.ts'

const GUIDE = 'back-up-and-restore.md'
const step = (heading: string) => commandsUnder(GUIDE, heading)

test.runIf(needs('kubectl'))(
  'a restored state directory serves the kubeconfig of a lease that has expired since',
  async () => {
    const kobe = createTestKobe()
    onTestFinished(() => kobe.dispose())
    const inLease = (line: string) => kubectl(join(kobe.dir, 'lease.yaml'), line.split(' '))
    kobe.env['KOBE_AUDIT_LOG'] = 'audit.log'
    await kobe.up(['--metrics-auth'])
    delete kobe.env['KOBE_AUDIT_LOG']
    const { id } = await kobe.json<{ id: string }>('lease', 'ci-small', '--name', 'mine', '--kubeconfig', 'lease.yaml')
    await inLease('create configmap before')
    const expiresAt = new Date(Date.now() + 20_000).toISOString()
    const patch = ['--subresource=status', '--type=merge', `--patch=${JSON.stringify({ status: { expiresAt } })}`]
    await kubectl(kobe.hostKubeconfig, ['-n', NAMESPACE, 'patch', 'clusterlease', id, ...patch])

    const saved = await shellOk(kobe, `mkdir sub; cd sub; ${step('Back up the state directory')}`)
    expectPrinted(blockUnder(GUIDE, 'Back up the state directory'), saved)
    const archive = join(kobe.dir, 'kobe-state.tar.gz')
    const { mode, ino } = statSync(archive)
    expect(mode & 0o077).toBe(0)
    await inLease('create configmap after')
    expect(await kobe.cli('backup', archive, '--force', '--state-dir=sub')).toMatchObject({ code: 4 })
    expect(statSync(archive).ino).toBe(ino)
    await kobe.cliOk('down')
    rmSync(kobe.stateDir, { recursive: true })
    await until('the lease has expired', () => Date.now() > Date.parse(expiresAt))

    const started = await shellOk(kobe, `exec 2>&1; ${step('Restore the state directory')}`)
    expectPrinted(blockUnder(GUIDE, 'Restore the state directory'), started)
    expect(started).toMatch(new RegExp(`the last start had --metrics-auth.*keeps 1 lease.*${id} of local-admin`, 's'))
    expect(started).toMatch(/KOBE_AUDIT_LOG=\S+audit.log.*from a backup of .* work again/s)
    const names = await eventually('the cluster answers', 60_000, () => inLease('get configmaps -o=name'))
    expect(names.trim().split('\n')).toEqual(['configmap/before', 'configmap/kube-root-ca.crt'])
    await inLease('create configmap after')
    await kobe.cliOk('extend', 'mine', '--ttl=1h')

    await kobe.cliOk('down')
    rmSync(join(kobe.stateDir, 'tls'), { recursive: true })
    const refused = await kobe.cli('up', '--detach')
    expect(refused).toMatchObject({ code: 6, stderr: expect.stringContaining('ca.crt is missing') })
    await shellOk(kobe, /mkdir .*/.exec(refused.stderr)?.[0] ?? 'false')
    expect(await kobe.cli('up', '--detach')).toMatchObject({
      code: 0,
      stderr: expect.not.stringContaining('from a backup of'),
    })
    expect(await kobe.cli('doctor')).toMatchObject({ code: 14, stdout: expect.stringContaining(id) })
    expect((await kobe.cli('down', '--purge')).stderr).toContain(`${id} of local-admin`)
  },
)

async function startHost(): Promise<RealPair> {
  const host = await startRealPair()
  onTestFinished(() => host.stop())
  return host
}

async function serve(host: RealPair): Promise<number> {
  const replica = await startReplica(host)
  onTestFinished(replica.stop)
  return await replica.serving()
}

const ask = (host: RealPair, line: string) => kubectl(host.kubeconfigPath, ['-n', NAMESPACE, ...line.split(' ')])

test.runIf(needs('kubectl', 'kubernetes'))(
  'a configuration that is restored on another cluster keeps its CA, tokens, pools, credentials and freezes',
  { timeout: 300_000 },
  async () => {
    const user = createTestKobe()
    onTestFinished(() => user.dispose())
    symlinkSync(join(ROOT, 'deploy'), join(user.dir, 'deploy'))
    const [old, fresh] = await Promise.all([startHost(), startHost()])
    await deployChart(old.kubeconfigPath)
    const oldPort = await serve(old)
    const config = await eventually('the admin has a token', 60_000, () =>
      ask(old, 'get secret/kobe-admin -o=jsonpath={.data.config\\.json}'),
    )
    const { token, ca_data: ca }: AdminTarget = JSON.parse(atob(config)).targets.kobe
    const call = (port: number, path: string, body?: object) =>
      callApi({ host: 'localhost', family: 4, port, ca, token, path, method: body ? 'POST' : 'GET' }, body)
    await eventually('the token is accepted', 60_000, () => call(oldPort, '/v1/pools'))
    await ask(old, `apply -f ${ROOT}/examples/pool-k3s.yaml`)
    const kubeconfig = await ask(old, 'config view --raw --flatten')
    const nodeGroups = [{ name: 'workers', type: 'worker' }]
    await call(oldPort, '/v1/clusters', { name: 'prod', kubeconfig, provider: { type: 'reboot' }, nodeGroups })
    await call(oldPort, '/v1/clusters/prod/freeze', { reason: 'an incident' })

    await shellOk(user, step('Back up the configuration'), guideEnvironment(old.kubeconfigPath))
    // No kubelet is here to run the pods that Helm would wait for.
    const onlyCrds = '\nkubectl wait --for=condition=Established crds --all'
    const restore = step('Restore the configuration').replace(' --wait', onlyCrds)
    await shellOk(user, restore, guideEnvironment(fresh.kubeconfigPath))

    const owned = await ask(fresh, 'get secrets,configmaps -o=jsonpath={.items[*].metadata.ownerReferences}')
    expect(owned.trim()).toBe('')
    const port = await serve(fresh)
    expect(await eventually('the token is accepted', 60_000, () => call(port, '/v1/pools'))).toContain('ci-k3s')
    await expect
      .poll(() => ask(fresh, 'get managedcluster/prod -o=jsonpath={.status.freezes[*].reason}'), { timeout: 60_000 })
      .toBe('an incident')
    // A plan reads the cluster with the kubeconfig that was uploaded.
    await eventually('the managed cluster can be read', 60_000, () => call(port, '/v1/clusters/prod/plan'))
  },
)
