/**
 * Times `kobe node status` on a large cluster whose nodes have receipts, beside `kubectl get nodes -o json`, which lists the same objects.
 *
 *   npm run bench -- node-status [--nodes 5000] [--changes 5] [--rounds 5]
 */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs, promisify } from 'node:util'
import { NODES } from '../src/api/builtin/node.ts'
import { formatTimestamp } from '../src/api/timestamp.ts'
import { Annotation } from '../src/api/v1alpha1/labels.ts'
import { createKubeClient } from '../src/kube/client/kube-client.ts'
import { EMBEDDED_HOST } from '../test/support/harness/host-under-test.ts'
import { KUBECTL, NODE, ROOT } from '../test/support/run.ts'
import { bundle } from './support/baseline.ts'
import { summarize } from './support/statistics.ts'

/** The most that `status` may take, as a multiple of the time of the list. */
const MAX_RATIO = 1.5

const count = (fallback: number) => ({ type: 'string', default: String(fallback) }) as const
const { values } = parseArgs({ options: { nodes: count(5_000), changes: count(5), rounds: count(5) } })
const time = formatTimestamp(Date.now())
const turn = { time, seconds: 300, run: 'maintain-0a1b2c3d', user: 'ada', outcome: 'Succeeded', succeededAt: time }
const receipts = Array.from({ length: Number(values.changes) }, (_, at) => ({ ...turn, change: `change-${at}` }))
const annotations = {
  [Annotation.lastMaintenance]: JSON.stringify(receipts.at(-1)),
  [Annotation.receipts]: JSON.stringify(receipts),
}

bundle(ROOT)
await using cleanup = new AsyncDisposableStack()
const host = cleanup.adopt(await EMBEDDED_HOST.start(), (it) => it.stop())
const folder = cleanup.adopt(mkdtempSync(join(tmpdir(), 'kobe-bench-')), (it) => rmSync(it, { recursive: true }))
const client = cleanup.adopt(createKubeClient({ kubeconfig: host.kubeconfig }), (it) => it.close())
const kubeconfig = join(folder, 'kubeconfig')
writeFileSync(kubeconfig, host.kubeconfig)
for (let index = 0; index < Number(values.nodes); index++)
  await client.create(NODES, { metadata: { name: `worker-${index}`, annotations } })

const status = [NODE, join(ROOT, 'bin/kobe.js'), 'node', 'status']
const COMMANDS = {
  list: [KUBECTL, 'get', 'nodes', '-o', 'json'],
  status,
  change: [...status, '--change', 'change-0', '--older-than', '30d', '--fail-on-overdue'],
}
const times = new Map<string, number[]>()
for (let round = 0; round < Number(values.rounds); round++)
  for (const [name, [program = '', ...args]] of Object.entries(COMMANDS)) {
    const startedAt = performance.now()
    await promisify(execFile)(program, [...args, '--kubeconfig', kubeconfig], { maxBuffer: 1 << 30 })
    times.getOrInsert(name, []).push(performance.now() - startedAt)
  }
const medianMs = Object.fromEntries([...times].map(([name, all]) => [name, Math.round(summarize(all).p50)]))
const ok = Object.values(medianMs).every((ms) => ms <= MAX_RATIO * (medianMs['list'] ?? 0))
console.log(JSON.stringify({ bench: 'node-status', ...values, medianMs, ok }, null, 2))
process.exitCode = ok ? 0 : 1
