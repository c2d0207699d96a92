/** A real API server that serves networking.k8s.io/v1beta1, which 1.37 removes, under simulated nodes at 1.36. */
import { readFileSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { hostOf, REAL_HOST } from '../../support/harness/host-under-test.ts'
import { startNodesWorld } from '../../support/harness/nodes-world.ts'
import { startRealPair } from '../../support/harness/real-pair.ts'
import { needs } from '../../support/needs.ts'
import { KUBECTL, ok } from '../../support/run.ts'

test.runIf(needs('kubectl', 'kubernetes'))(
  'objects in a removed API version block the upgrade until they are migrated',
  { timeout: 300_000 },
  async () => {
    const real = await startRealPair({ flags: ['--runtime-config=networking.k8s.io/v1beta1=true'] })
    onTestFinished(() => real.stop())
    const host = hostOf(real.url, readFileSync(real.kubeconfigPath, 'utf8'), async () => undefined)
    await using world = await startNodesWorld({ host: { ...REAL_HOST, start: async () => host } })
    const { insight } = await world.startOperator()
    await world.until('the cluster is Running', async () => (await world.cluster()).status?.state === 'Running')

    async function applyAs(version: string): Promise<void> {
      for (const [at, flags] of [[], ['--server-side', '--field-manager=flux']].entries()) {
        const input = `{apiVersion: networking.k8s.io/${version}, kind: ServiceCIDR, metadata: {name: extra-${at}}, spec: {cidrs: [10.9${at}.0.0/24]}}`
        await ok(KUBECTL, ['--kubeconfig', real.kubeconfigPath, 'apply', ...flags, '-f', '-'], {
          input: `---\n${input}`,
        })
      }
    }
    const upgrade = { type: 'Upgrade', version: '1.37.0' } as const
    const refusalOf = async (options = {}) =>
      (await insight.plan(await world.cluster(), { ...upgrade, ...options })).refused

    await applyAs('v1beta1')
    await world.begin('blocked', upgrade)
    const { status } = await world.ended('blocked')
    expect(status?.phase).toBe('Failed')
    expect(status?.message).toContain('servicecidrs extra-0 (networking.k8s.io/v1beta1, by kubectl apply)')
    expect(status?.message).toContain('servicecidrs extra-1 (networking.k8s.io/v1beta1, by flux)')
    expect(await refusalOf()).toMatchObject({ reason: 'RemovedApis' })
    expect(await refusalOf({ allowRemovedApis: true })).toBeUndefined()
    expect(await refusalOf({ version: '1.36.9' })).toBeUndefined()

    await applyAs('v1')
    expect(await refusalOf()).toBeUndefined()
  },
)
