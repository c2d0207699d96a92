/** The runbook starts from its reader's failed rollout, so this test makes one. */
import { expect, onTestFinished, test } from 'vitest'
import { followGuide } from '../../support/harness/follow-guide.ts'
import { createTestKobe } from '../../support/harness/kobe.ts'
import { blocksOf } from '../../support/harness/manual.ts'
import { shell, shellOk, TOOL_PATH } from '../../support/harness/shell.ts'
import { needs } from '../../support/needs.ts'

test.runIf(needs('kubectl'))(
  'the runbook finds the cause of a failed drain, and follows the resumed rollout',
  { timeout: 300_000 },
  async () => {
    const kobe = createTestKobe()
    onTestFinished(() => kobe.dispose())
    await kobe.up(['--demo', 'nodes', '--no-pool', '--memory'])
    const env = { ...kobe.env, PATH: TOOL_PATH, KUBECONFIG: kobe.hostKubeconfig, CLUSTER: 'demo' }
    const blocks = blocksOf('docs/guides/runbook-rollout-stopped.md').map((block) =>
      block.output ? { ...block, output: block.output.map((line) => line.replace('prod', env.CLUSTER)) } : block,
    )
    const resumed = blocks.findIndex(({ heading }) => heading === 'Check the result')
    const node = await shellOk(kobe, "kubectl get pods -l app=web -o 'jsonpath={.items[0].spec.nodeName}'", env)
    const restartWith = (maxUnavailable: number, timeout: string, flags: string) => `
    kubectl patch pdb web --type=merge -p '${JSON.stringify({ spec: { maxUnavailable } })}'
    kubectl -n kobe-system patch managedcluster demo --type=merge -p '${JSON.stringify({ spec: { drain: { timeout } } })}'
    kobe node rollout demo ${flags}`

    const failed = await shell(kobe, restartWith(0, '5s', `--restart --node ${node}`), env)
    expect(failed).toMatchObject({
      code: 9,
      stderr: expect.stringMatching(/kobe node rollout demo --resume.*kobe node explain op-/),
    })
    await followGuide(blocks.slice(0, resumed), { cwd: kobe.dir, env })
    await shellOk(kobe, restartWith(1, '60s', '--resume --no-wait'), env)
    await followGuide(blocks.slice(resumed), { cwd: kobe.dir, env, timeoutMs: 180_000 })
  },
)
