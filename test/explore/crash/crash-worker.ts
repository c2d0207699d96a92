/** Runs one scenario once for each of its writes, against its own API server. */
import { parentPort, workerData } from 'node:worker_threads'
import type { Fault } from '../../support/fakes/faulty-client.ts'
import { startWorldHost } from '../../support/harness/operator-world.ts'
import { tellWithEveryFault } from './crash-run.ts'
import { crashScenario } from './scenarios.ts'

const { scenario, kind } = workerData as { scenario: string; kind: Fault['kind'] }
const host = await startWorldHost()
try {
  parentPort?.postMessage(await tellWithEveryFault(host, crashScenario(scenario), kind))
} finally {
  await host.stop()
}
