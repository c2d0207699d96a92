/** The last release without revisions stored the template of a fallback in a Secret of another name. */
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { openBaseline } from '../../../bench/support/baseline.ts'
import { CLUSTER_INSTANCES, CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { createTestKobe, ON_REAL_HOST } from '../../support/harness/kobe.ts'
import { JOB, namespace, poolManifest, shop } from '../../support/harness/revisions-world.ts'
import { TOOL_PATH } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'
import { kubectl, NODE, ok, until } from '../../support/run.ts'

test.runIf(needs('kubectl', 'git-history') && !ON_REAL_HOST)(
  'a fallback that a5922175 uses goes on, and can be undone',
  { timeout: 400_000 },
  async () => {
    const release = openBaseline('a5922175')
    const kobe = createTestKobe()
    onTestFinished(() => kobe.dispose().finally(release.remove))
    const options = { cwd: kobe.dir, env: { ...kobe.env, PATH: TOOL_PATH } }
    const old = (...args: string[]) => ok(NODE, [join(release.root, 'bin', 'kobe.js'), ...args], options)
    await old('up', '--detach', '--no-pool', '--http-port', '0', '--https-port', '0')
    const host = createKubeClient({ kubeconfigPath: kobe.hostKubeconfig })
    onTestFinished(() => host.close())
    const ref = { namespace, name: 'ci' }
    const apply = (spec: object) =>
      host.patch(CLUSTER_POOLS, ref, {
        type: 'apply',
        body: poolManifest('ci', { ...spec, upgradePolicy: { fallback: 'LastWorking' } }),
      })
    const status = async () => (await host.get(CLUSTER_POOLS, ref)).status
    const ready = async () =>
      (await host.list(CLUSTER_INSTANCES)).items
        .filter((one) => one.status?.phase === 'Ready')
        .map(({ metadata }) => metadata.uid)

    await apply(shop('1'))
    await until('the template is stored', () =>
      kubectl(kobe.hostKubeconfig, ['-n', namespace, 'get', 'secret/pool-ci-working-template']),
    )
    await apply({
      addons: [{ name: 'shop', manifest: '{apiVersion: apps/v1, kind: Deploymnet, metadata: {name: web}}' }],
    })
    await until('the new template fails', async () => (await status())?.consecutiveFailures)
    const { currentSpecHash, fallback } = (await status()) ?? {}
    const before = await ready()
    await old('down')

    await kobe.up(['--no-pool'])
    expect(await kobe.cli('pool', 'status', 'ci', '--wait')).toMatchObject({
      code: 8,
      stderr: expect.stringContaining('Deploymnet'),
    })
    expect(await status()).toMatchObject({
      currentSpecHash,
      fallback: { specHash: fallback?.specHash, revision: 1 },
      revisions: [{ outcome: 'Complete' }, { outcome: 'Failed' }],
    })
    expect([before.length, await ready()]).toEqual([1, before])
    // Two of them find no free member in a Stalled pool.
    expect(await Promise.all([1, 2, 3].map(() => kobe.cliOk('with-lease', 'ci', '--', ...JOB)))).toEqual([
      '1',
      '1',
      '1',
    ])
    expect(await kobe.cliOk('explain', 'pool', 'ci')).toContain('spec.addons[shop].manifest')

    await kobe.cliOk('pool', 'undo', 'ci', '--wait')
    expect(await kobe.cliOk('with-lease', 'ci', '--fresh', '--', ...JOB)).toBe('1')
  },
)
