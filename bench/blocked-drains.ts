/** Reads per minute while a PodDisruptionBudget blocks five drains, on the embedded API server. Argument: minutes (default 10). */
import { DISRUPTION_BUDGETS } from '../src/api/builtin/policy.ts'
import { systemClock } from '../src/kube/clock.ts'
import { createSimulatedProvider } from '../src/providers/simulated/simulated-provider.ts'
import type { RequestCounts } from '../test/support/checks/request-counts.ts'
import { countProviderReads, countRequests } from '../test/support/checks/request-counts.ts'
import { startNodesWorld } from '../test/support/harness/nodes-world.ts'

const MINUTES = Number(process.argv[2] ?? 10)
const DRAINS = 5
const LIMITS = { 'list pods': DRAINS, 'provider reads': 6 }

await using world = await startNodesWorld({
  size: { control: 3, workers: DRAINS + 1, etcd: 0 },
  timings: { leaseRenewMs: 10_000 },
})
const counts: RequestCounts = new Map()
const providers = [countProviderReads(createSimulatedProvider({ client: world.client, clock: systemClock }), counts)]
await world.startOperator((client) => countRequests(client, counts), { providers })
await world.settled()
for (const name of ['web', 'api', 'db'])
  await world.client.patch(
    DISRUPTION_BUDGETS,
    { namespace: 'default', name },
    { type: 'merge', body: { spec: { minAvailable: null, maxUnavailable: 0 } } },
  )
const timeout = `${MINUTES + 5}m`
await world.patchCluster({ drain: { timeout, retryInterval: '5s' }, nodeTimeout: timeout })
await world.begin('blocked', {
  maxUnavailable: DRAINS,
  restart: {},
  selector: { names: Array.from({ length: DRAINS }, (_, index) => `worker-${index + 1}`) },
})

async function blockedDrains(): Promise<number> {
  const nodes = (await world.operation('blocked')).status?.nodes ?? []
  return nodes.filter(({ step, message }) => step === 'Draining' && message?.includes('BudgetExhausted')).length
}

await world.until(`${DRAINS} drains are blocked`, async () => (await blockedDrains()) === DRAINS, 120_000)
const minutes: Record<string, number>[] = []
for (let minute = 1; minute <= MINUTES; minute += 1) {
  counts.clear()
  await systemClock.after(60_000)
  minutes.push({ 'list pods': 0, ...Object.fromEntries(counts), blocked: await blockedDrains() })
  console.error(`minute ${minute}: ${JSON.stringify(minutes.at(-1))}`)
}
const holds = minutes.every(
  (minute) =>
    minute['blocked'] === DRAINS && Object.entries(LIMITS).every(([what, limit]) => (minute[what] ?? 0) <= limit),
)
console.log(JSON.stringify({ bench: 'blocked-drains', limitsPerMinute: LIMITS, holds, minutes }, null, 2))
if (!holds) process.exitCode = 1
