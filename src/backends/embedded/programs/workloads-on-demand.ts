/** Loads `workloads.ts` when a member first has work for it, so that an idle member pays nothing for it. */
import { extname, resolve } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { fileURLToPath, pathToFileURL } from 'node:url'
import type { ControlPlane } from '../../../control-plane/index.ts'
import { bundleFolder, currentBundle } from '../processes/program-bundle.ts'
import type { runWorkloads, WorkloadsOptions } from './workloads.ts'

const TRIGGERS = [
  'pods',
  'persistentvolumeclaims',
  'deployments.apps',
  'replicasets.apps',
  'statefulsets.apps',
  'daemonsets.apps',
  'jobs.batch',
  'cronjobs.batch',
]
/** Only for members with initial objects. A member of an earlier release would gain nodes from these. */
const FURTHER_TRIGGERS = [
  'nodes',
  'replicationcontrollers',
  'services',
  'persistentvolumes',
  'certificatesigningrequests.certificates.k8s.io',
]
const RETRY_MS = 5_000
const REST_MS = 1_000

/**
 * `isAtRest` is for the objects of a file. They rarely need anything, and the start would delay the holder's first reads, so it waits for
 * a write. The wait is limited, because the file may have been saved in the middle of a rollout.
 */
export function runWorkloadsOnDemand(
  controlPlane: ControlPlane,
  options: WorkloadsOptions,
  isAtRest = false,
): { stop(): Promise<void> } {
  const stopping = new AbortController()
  let running: Promise<void> | undefined
  const triggers =
    options.hasInitialObjects && options.simulatedNodes > 0 ? [...TRIGGERS, ...FURTHER_TRIGGERS] : TRIGGERS
  const rested = isAtRest
    ? Promise.race([
        controlPlane.nextWrite(),
        Promise.allSettled([delay(REST_MS, undefined, { signal: stopping.signal })]),
      ])
    : Promise.resolve()
  controlPlane.onFirstObject(triggers, () => {
    running = rested.then(() => keepRunning(options, stopping.signal))
  })
  return {
    async stop() {
      stopping.abort()
      await running
    },
  }
}

/** Never rejects: the API server goes on serving whatever happens to the simulation. */
async function keepRunning(options: WorkloadsOptions, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    try {
      const loaded: { runWorkloads: typeof runWorkloads } = await import(moduleUrl())
      await loaded.runWorkloads(options, signal)
    } catch (error) {
      options.onError(error, 'running workloads')
      await Promise.allSettled([delay(RETRY_MS, undefined, { signal })])
    }
  }
}

/** Computed, which keeps the module out of the member's own bundle. */
function moduleUrl(): string {
  const here = fileURLToPath(import.meta.url)
  const bundle = currentBundle(bundleFolder(resolve(here, '../../../../..')), 'workloads')
  return pathToFileURL(bundle ?? resolve(here, `../workloads${extname(here)}`)).href
}
