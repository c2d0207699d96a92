/** `kobe node check` as its guide shows it, against a real API server that keeps an audit log. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { SERVICES } from '../../../src/api/builtin/core.ts'
import { POD_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { type HostKind, hostOf } from '../../support/harness/host-under-test.ts'
import { blocksOf, commandsIn } from '../../support/harness/manual.ts'
import { startRealPair } from '../../support/harness/real-pair.ts'
import { pinnedTo, startServicesWorld } from '../../support/harness/services-world.ts'
import { needs } from '../../support/needs.ts'
import { kubectl, NODE, ROOT, run } from '../../support/run.ts'

const GUIDE = blocksOf('docs/guides/check-a-cluster.md')
const blockIn = (language: string) => GUIDE.find((block) => block.language === language)!
const USER = 'system:serviceaccount:default:reader'

function auditedHost(dir: string): HostKind {
  const policy = { apiVersion: 'audit.k8s.io/v1', kind: 'Policy', rules: [{ level: 'Metadata', users: [USER] }] }
  writeFileSync(join(dir, 'policy.yaml'), stringify(policy))
  const flags = [`--audit-policy-file=${dir}/policy.yaml`, `--audit-log-path=${dir}/audit.log`]
  const start = async () => {
    const real = await startRealPair({ flags })
    return hostOf(real.url, readFileSync(real.kubeconfigPath, 'utf8'), () => real.stop())
  }
  return { name: 'an audited kube-apiserver', isReal: true, start }
}

describe.runIf(needs('kubectl', 'kubernetes'))('kobe node check', () => {
  test('only reads, and names the gaps and blocks that a restart then has', { timeout: 180_000 }, async () => {
    const dir = mkdtempSync(join(tmpdir(), 'kobe-check-'))
    onTestFinished(() => rmSync(dir, { recursive: true, force: true }))
    await using world = await startServicesWorld(undefined, auditedHost(dir))
    writeFileSync(join(dir, 'admin.yaml'), world.kubeconfig)
    const admin = (line: string, input = '') => kubectl(join(dir, 'admin.yaml'), line.split(' '), { input })
    // This server has no garbage collector to remove what the demo's workloads have left.
    await admin('delete replicasets,pods --all')
    await admin('create serviceaccount reader')
    const token = (await admin('create token reader')).trim()
    const credential = { apiVersion: 'client.authentication.k8s.io/v1', kind: 'ExecCredential', status: { token } }
    const config = parse(world.kubeconfig)
    config.users[0].user = {
      exec: {
        apiVersion: credential.apiVersion,
        command: 'echo',
        args: [JSON.stringify(credential)],
        interactiveMode: 'Never',
      },
    }
    config.contexts[0].name = 'prod'
    writeFileSync(join(dir, 'prod.yaml'), stringify(config))
    const [, ...args] = commandsIn(blockIn('sh'))[0]!.split(' ')
    const check = (...more: string[]) =>
      run(NODE, [join(ROOT, 'bin/kobe.js'), ...args, ...more], { cwd: dir, env: { KUBECONFIG: 'prod.yaml' } })

    expect(await check()).toMatchObject({ code: 3, stderr: expect.stringContaining('may list nodes, pods') })
    await admin('apply -f -', blockIn('yaml').lines.join('\n'))
    await admin('create clusterrolebinding reader --clusterrole kobe-check --serviceaccount default:reader')
    await world.run('web', { replicas: 2, on: 'worker-1' })
    expect((await check()).code).toBe(0)

    await world.run('db', { kind: 'StatefulSet', pod: pinnedTo('worker-1') })
    await world.budget('db', { minAvailable: 1 })
    await world.run('admin', { on: 'worker-2', script: { [POD_ANNOTATIONS.readyDelay]: '1s' } })
    await world.client.create(SERVICES, {
      metadata: { name: 'admin', namespace: 'default' },
      spec: { selector: { app: 'admin' }, ports: [{ port: 80 }] },
    })
    await world.run('backup', { kind: 'Job', on: 'worker-3', script: { [POD_ANNOTATIONS.runFor]: '1h' } })
    const [text, json] = await Promise.all([check(), check('-o', 'json')])
    const stdout = text.stdout.replace(config.clusters[0].cluster.server, 'https://prod.example.com:6443')
    expect({ ...text, stdout }).toMatchObject({ code: 13, stdout: `${blockIn('text').lines.join('\n')}\n` })
    expect(JSON.parse(json.stdout)).toMatchObject({
      workers: ['worker-2', 'worker-3', 'worker-1'],
      blocked: [{ node: 'worker-1', reason: 'ZeroBudget' }],
      gaps: [{ workload: 'Deployment default/admin', services: ['default/admin'] }],
      jobs: [{ job: 'Job default/backup' }],
      unreadable: [],
    })
    await admin('label deployment admin addonmanager.kubernetes.io/mode=Reconcile')
    const accepting = await check('-o', 'json', '--accept=worker-1', '--accept=default/backup', '--accept=backup')
    expect(accepting).toMatchObject({ code: 0, stderr: expect.stringContaining('--accept backup matches no finding') })
    expect(JSON.parse(accepting.stdout)).toMatchObject({
      context: 'prod',
      addOns: [{ workload: 'Deployment default/admin' }],
      accepted: ['worker-1', 'Job default/backup'],
    })
    const events = readFileSync(join(dir, 'audit.log'), 'utf8')
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
    expect(new Set(events.map(({ verb }) => verb))).toEqual(new Set(['get', 'list']))
    expect(events.map(({ objectRef }) => objectRef.resource)).not.toContain('secrets')

    await world.patchCluster({ drain: { timeout: '10s' } })
    const { phase, counts, message } = await world.operate('restart')
    expect([phase, counts?.done, [...world.touched]], message).toEqual(['Failed', 2, JSON.parse(json.stdout).workers])
    expect(message).toMatch(
      /worker-1.*default\/db.*Without a Ready pod: Deployment default\/admin for \w+\. Ended while running: Job default\/backup(\.|$)/,
    )
  })
})
