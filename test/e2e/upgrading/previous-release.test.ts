/** What earlier releases left in a state folder, and the kubeconfigs that they wrote, work with this one. */
import { copyFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { LAST_RELEASE, openBaseline } from '../../../bench/support/baseline.ts'
import type { ClusterInstance } from '../../../src/api/v1alpha1/cluster-instance.ts'
import type { ClusterPool } from '../../../src/api/v1alpha1/cluster-pool.ts'
import { createTestKobe, ON_REAL_HOST } from '../../support/harness/kobe.ts'
import { shellOk } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { eventually, kubectl, NODE, ok, ROOT, start } from '../../support/run.ts'
import { commandsUnder } from '../install/support.ts'

const RELEASES = [
  { commit: '2a887e5', simulates: false, initialObjects: '' },
  { commit: '3a7d871', simulates: true, initialObjects: '' },
  ...['c80f35c0', '46461230', '66ec31b0', 'a5922175', 'de236b8d', '86295422', 'ef1aad8a', 'f25555a2', LAST_RELEASE].map(
    (commit) => ({
      commit,
      simulates: true,
      initialObjects: 'node/simulated-1\nstorageclass.storage.k8s.io/standard\nendpoints/kubernetes\n',
    }),
  ),
]

/** Waits until the cluster has either simulated a failing Job, or has said that nothing runs it. */
async function isSimulated(guest: (...args: string[]) => Promise<string>): Promise<boolean> {
  await guest('create', 'job', 'fails', '--image=busybox', '--', 'false')
  await eventually('the cluster reacts to a Job', 60_000, async () =>
    /WorkloadsDisabled|pod\/fails/.test(
      (await guest('get', 'events,pods', '-o=jsonpath={..reason}')) + (await guest('get', 'pods', '-o=name')),
    ),
  )
  return (await guest('get', 'nodes,pods', '-o=name')) !== ''
}

test.runIf(needs('kubectl', 'git-history') && !ON_REAL_HOST).each(RELEASES)(
  'a state folder and kubeconfigs made by $commit keep working, and no pool rolls',
  { timeout: 400_000 },
  async ({ commit, simulates, initialObjects }) => {
    const release = openBaseline(commit)
    const kobe = createTestKobe()
    onTestFinished(() => kobe.dispose().finally(release.remove))
    const options = { cwd: kobe.dir, env: kobe.env }
    const main = join(release.root, 'bin', 'kobe.js')
    const old = start(NODE, [main, 'up', '--http-port', '0', '--https-port', '0'], options)
    await eventually(
      'the old release is ready',
      120_000,
      async () => old.child.exitCode !== null || old.output().includes('Kobe is ready'),
    )
    expect(old.output()).toContain('Kobe is ready')
    const leaseWith = async (cli: string) => {
      const lease = JSON.parse(
        await ok(NODE, [cli, 'lease', 'ci-small', '--idle-timeout', '1h', '-o', 'json'], options),
      )
      return { id: lease.id, guest: (...args: string[]) => kubectl(lease.kubeconfigPath, args, options) }
    }
    const { id, guest } = await leaseWith(main)
    await guest('create', 'configmap', 'work', '--from-literal=by=old')
    const hostKubeconfig = join(kobe.dir, 'old-host.kubeconfig')
    copyFileSync(kobe.hostKubeconfig, hostKubeconfig)
    const host = (...args: string[]) => kubectl(hostKubeconfig, ['-n', 'kobe-system', ...args], options)
    const pool = async (): Promise<ClusterPool> => JSON.parse(await host('get', 'clusterpool/ci-small', '-o=json'))
    const members = () =>
      eventually('one member is leased, and two are idle and current', 90_000, async () => {
        const { metadata, status } = await pool()
        const items: ClusterInstance[] = JSON.parse(await host('get', 'clusterinstances', '-o=json')).items
        const isSettled =
          status?.observedGeneration === metadata.generation &&
          items
            .map((one) => one.status?.phase)
            .sort()
            .join() === 'Leased,Ready,Ready' &&
          items.every((one) => one.status?.phase === 'Leased' || one.status?.specHash === status?.currentSpecHash)
        return isSettled && items.map((one) => `${one.metadata.uid} ${one.status?.specHash}`)
      })
    const before = await members()
    const expectIntact = async (label: string, ttl: string): Promise<void> => {
      const read = () => guest('get', 'configmap', 'work', '-o', 'jsonpath={.data.by}')
      expect(await eventually('the leased cluster responds', 60_000, read)).toBe('old')
      await guest('label', 'configmap', 'work', `${label}=yes`)
      expect(await host('get', 'clusterlease', id)).toContain('Bound')
      // The new operator has planned the pool when it has observed an edit.
      await host('patch', 'clusterpool/ci-small', '--type=merge', '-p', JSON.stringify({ spec: { ttl } }))
      expect(await members()).toEqual(before)
    }

    // First the processes of the old release are adopted, then its files are opened by new ones.
    old.child.kill('SIGKILL')
    await old.exited
    await kobe.up()
    await expectIntact('adopted', '3h')
    await kobe.cliOk('down')
    await kobe.up()
    await expectIntact('reopened', '4h')
    expect(await guest('get', 'nodes,storageclasses,endpoints', '-o=name')).toBe(initialObjects)
    expect(await isSimulated(guest)).toBe(simulates)
    expect((await pool()).spec.backend.embedded?.workloads).toBe(simulates ? undefined : 'none')

    await kobe.cliOk('release', id)
    const client = commit === LAST_RELEASE ? main : join(ROOT, 'bin', 'kobe.js')
    const idle = await leaseWith(client)
    expect(await isSimulated(idle.guest)).toBe(simulates)
    if (simulates) return

    await shellOk(kobe, commandsUnder('../../CHANGELOG.md', 'From the first release'))
    await members()
    expect(await isSimulated((await leaseWith(client)).guest)).toBe(true)
  },
)
