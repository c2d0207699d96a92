/** The first release with revisions recorded no readiness gates, and its pins knew nothing of BootstrapConfigs. */
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { openBaseline } from '../../../bench/support/baseline.ts'
import { findCondition } from '../../../src/api/builtin/common.ts'
import { SECRETS } from '../../../src/api/builtin/core.ts'
import { BOOTSTRAP_CONFIGS, CLUSTER_INSTANCES, CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { createTestKobe, ON_REAL_HOST } from '../../support/harness/kobe.ts'
import {
  BASE_JOB,
  baseConfig,
  JOB,
  MISTYPED_GATE,
  namespace,
  poolManifest,
  shop,
} from '../../support/harness/revisions-world.ts'
import { TOOL_PATH } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { NODE, ok, until } from '../../support/run.ts'

const POOLS = ['pinned', 'paused']

/**
 * Returns the two pools, and all Secrets but those of the witness. Members are left out, because their own checks after the restart may
 * write to them at any time.
 */
async function storedObjects(host: KubeClient): Promise<object[]> {
  const lists = await Promise.all([host.list(CLUSTER_POOLS), host.list(SECRETS)])
  return lists.flatMap(({ items }): object[] => items.filter(({ metadata }) => !metadata.name.includes('witness')))
}

test.runIf(needs('kubectl', 'git-history') && !ON_REAL_HOST)(
  'a pin and a pause of de236b8d hold, roll nothing, and write nothing while idle',
  { timeout: 400_000 },
  async () => {
    const release = openBaseline('de236b8d')
    const kobe = createTestKobe()
    onTestFinished(() => kobe.dispose().finally(release.remove))
    kobe.env['PATH'] = TOOL_PATH
    const old = (...args: string[]) =>
      ok(NODE, [join(release.root, 'bin', 'kobe.js'), ...args], { cwd: kobe.dir, env: kobe.env })
    await old('up', '--detach', '--no-pool', '--http-port', '0', '--https-port', '0')
    const host = createKubeClient({ kubeconfigPath: kobe.hostKubeconfig })
    onTestFinished(() => host.close())
    const status = async (name: string) => (await host.get(CLUSTER_POOLS, { namespace, name })).status
    const applyPool = (name: string, spec: object) =>
      host.patch(CLUSTER_POOLS, { namespace, name }, { type: 'apply', body: poolManifest(name, spec) })
    const edit = (name: string, version: string) =>
      applyPool(name, { ...shop(version), bootstraps: [{ name: 'base' }] })
    const editBase = (value: string) =>
      host.patch(BOOTSTRAP_CONFIGS, { namespace, name: 'base' }, { type: 'apply', body: baseConfig('base', value) })
    const members = async () =>
      (await host.list(CLUSTER_INSTANCES)).items
        .filter(({ spec }) => POOLS.includes(spec.poolRef?.name ?? ''))
        .map(({ metadata, status }) => `${metadata.uid} ${status?.phase} ${status?.specHash}`)
    const decisions = () =>
      Promise.all(
        POOLS.map(async (name) => {
          const { revision, revisions, currentSpecHash, pin, pause } = (await status(name)) ?? {}
          return { revision, count: revisions?.length, currentSpecHash, pinnedSince: pin?.since, pause }
        }),
      )

    await editBase('old')
    for (const name of POOLS) await edit(name, '1')
    await Promise.all(POOLS.map((name) => old('pool', 'status', name, '--wait')))
    await edit('pinned', 'faulty')
    await old('pool', 'status', 'pinned', '--wait')
    await old('pool', 'undo', 'pinned', '--wait')
    await old('pool', 'pause', 'paused')
    await edit('paused', '2')
    await until('the edit waits', async () => (await status('paused'))?.revision === 2)
    await until('each pool has one member', async () => {
      const all = await members()
      return all.length === 2 && all.every((member) => member.includes(' Ready '))
    })
    const before = { members: await members(), decisions: await decisions() }
    expect(before.decisions).toMatchObject([
      { revision: 1, pinnedSince: expect.any(String) },
      { revision: 2, pause: { revision: 1 } },
    ])
    await old('down')

    await kobe.up(['--no-pool'])
    await until(
      'this Kobe has planned both pools',
      async () =>
        findCondition((await status('pinned'))?.conditions, 'Stalled')?.reason === 'Pinned' &&
        (await status('paused'))?.currentGates,
    )
    expect({ members: await members(), decisions: await decisions() }).toEqual(before)
    expect(await kobe.cli('pool', 'status', 'pinned', '--wait')).toMatchObject({ code: 10 })
    expect(await kobe.cliOk('pool', 'status', 'paused')).toMatch(/State +Paused/)

    await editBase('new')
    await until('the pinned pool names the edit', async () =>
      /edit\s+of\s+BootstrapConfig\s+base\s+waits/.test(await kobe.cliOk('pool', 'status', 'pinned')),
    )
    await until('the edit waits in the paused pool', async () => (await status('paused'))?.revision === 3)

    // The members of this pool time out one after the other, which shows that the operator works while the others are idle.
    await applyPool('witness', { ...MISTYPED_GATE, creatingTimeout: '5s' })
    const timeouts = (count: number) =>
      until(
        `${count} members have timed out`,
        async () => ((await status('witness'))?.consecutiveFailures ?? 0) >= count,
      )
    await timeouts(1)
    const settled = await storedObjects(host)
    // A label is no edit, but it makes the operator look at both pools again.
    await host.patch(
      BOOTSTRAP_CONFIGS,
      { namespace, name: 'base' },
      { type: 'merge', body: { metadata: { labels: { team: 'platform' } } } },
    )
    await timeouts(3)
    expect(await storedObjects(host)).toEqual(settled)
    expect(await members()).toEqual(before.members)

    // The first job takes the member of the old release, so the second gets one that this Kobe has made.
    const twoJobs = async (name: string) => [
      await kobe.cliOk('with-lease', name, '--', ...JOB),
      await kobe.cliOk('with-lease', name, '--', 'sh', '-c', `${JOB.at(-1)}; ${BASE_JOB.join(' ')}`),
    ]
    expect(await Promise.all(POOLS.map(twoJobs))).toEqual([
      ['1', '1old'],
      ['1', '1old'],
    ])
    await kobe.cliOk('pool', 'resume', 'paused', '--wait')
    expect(await twoJobs('paused')).toEqual(['2', '2new'])
  },
)
