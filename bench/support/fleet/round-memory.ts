/** Measures the peak memory of the real CLI, while it patches one simulated cluster, and then three at a time. */

import { join } from 'node:path'
import { stringify } from 'yaml'
import { startMaintainWorld } from '../../../test/support/harness/maintain-world.ts'
import { ROOT } from '../../../test/support/run.ts'
import { bundle } from '../baseline.ts'
import { WORKERS } from './fleet.ts'

const CONTEXTS = ['a', 'b', 'c']
const REPORT_PEAK = `process.on('exit', () => console.log('peak', process.resourceUsage().maxRSS))`

export async function measureMemory(places: number): Promise<{ oneMiB: number; threeMiB: number }> {
  bundle(ROOT)
  await using cleanup = new AsyncDisposableStack()
  const start = async () => cleanup.use(await startMaintainWorld(join(ROOT, 'bin/kobe.js'), { workers: WORKERS }))
  const first = await start()
  const worlds = [first, await start(), await start()]
  const named = (list: 'clusters' | 'users') =>
    worlds.map(({ config }, at) => ({ ...config[list][0], name: CONTEXTS[at] }))
  const contexts = CONTEXTS.map((name) => ({ name, context: { cluster: name, user: name } }))
  first.write('fleet.yaml', stringify({ clusters: named('clusters'), users: named('users'), contexts }))
  first.write('peak.cjs', REPORT_PEAK)
  async function peakOf(change: string, more: object): Promise<number> {
    const options = { kubeconfig: 'fleet.yaml', settleTime: '0s', soak: '1s', maxUnavailable: places }
    first.write('change.yaml', stringify({ change, command: ['./patch.sh', '{node}'], ...options, ...more }))
    const run = first.shell('kobe node maintain --file change.yaml --yes', { NODE_OPTIONS: '--require ./peak.cjs' })
    const { code, output } = await run.ended
    if (code !== 0) throw new Error(`the change ${change} has failed:\n${output.slice(-2_000)}`)
    return Math.round(Math.max(...output.matchAll(/^peak (\d+)/gm).map(([, kib]) => Number(kib))) / 1024)
  }
  const oneMiB = await peakOf('one', { context: 'a' })
  return { oneMiB, threeMiB: await peakOf('three', { waves: [{ contexts: CONTEXTS, maxClusters: 3 }] }) }
}
