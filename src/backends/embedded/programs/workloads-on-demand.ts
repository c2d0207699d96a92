/**
 * Loads the simulation of workloads (`workloads.ts`) when a member first has an object that needs it, so that an idle
 * member pays nothing for it.
 */
import { extname } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { FINAL_WAIT_MS, type Findings, NO_FINDINGS } from '../../../api/simulation-report.ts'
import type { ControlPlane } from '../../../embedded-kubernetes/control-plane/index.ts'
import { ClusterReview } from '../../../embedded-kubernetes/simulation/review/review.ts'
import type { SimulatedWorld } from '../../../embedded-kubernetes/simulation/world.ts'
import { type Clock, systemClock } from '../../../kube/clock.ts'
import type { runWorkloads, WorkloadsOptions, WorkloadsRun } from './workloads.ts'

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
/**
 * Further resources that start the simulation, but only in members that were created with initial objects. A member
 * from an earlier release has none, and would suddenly gain nodes.
 */
const FURTHER_TRIGGERS = [
  'nodes',
  'replicationcontrollers',
  'services',
  'persistentvolumes',
  'certificatesigningrequests.certificates.k8s.io',
]
const RETRY_MS = 5_000
const REST_MS = 1_000
const PAUSE_MS = 100
/** How long a final report waits for the simulation to start. */
const START_TIMEOUT_MS = 15_000
/**
 * How long after the member's start the simulation may wait for addons to be applied. Later writes may come from the
 * lease's holder, who does not expect to wait.
 */
const FILLING_MS = 5_000

/**
 * Where a member's objects come from, which decides when the simulation starts:
 * - `inUse`: the simulation starts as soon as an object needs it.
 * - `atRest`: the objects were loaded from a file. They rarely need the simulation, and its start would delay the
 *   holder's first reads, so it waits for a write. It waits at most `REST_MS`, because the file may have been saved in
 *   the middle of a rollout.
 * - `beingFilled`: addons are being applied. The simulation shares the API server's thread and would slow them down, so
 *   it waits for a pause in the writes. An addon that waits for a workload causes such a pause.
 */
export type ObjectsState = 'inUse' | 'atRest' | 'beingFilled'

export interface RunningWorkloads {
  /** The checks of the cluster's objects for the simulation report. It is undefined if the member has no simulated nodes. */
  readonly review: ClusterReview | undefined
  /**
   * Returns the findings for the simulation report. For a final report, it first waits a limited time for the
   * simulation to act on the last writes.
   */
  findings(isFinal: boolean): Promise<Findings>
  stop(): Promise<void>
}

export function runWorkloadsOnDemand(
  controlPlane: ControlPlane,
  options: WorkloadsOptions,
  objects: ObjectsState = 'inUse',
): RunningWorkloads {
  let world: SimulatedWorld | undefined
  // Objects that were loaded from a file have been checked before, so they count as unchanged until the first write.
  let hasChanged = objects !== 'atRest'
  const started = Promise.withResolvers<void>()
  const onStarted = (current: SimulatedWorld): void => {
    world = current
    started.resolve()
  }
  const stopping = new AbortController()
  const { strict = false, assumePresent = [], assumeReady = [], declaredOnly } = options.simulation ?? {}
  const checks = { strict, assumePresent, declaredOnly }
  const review =
    options.simulatedNodes > 0 ? new ClusterReview(controlPlane.objects(), checks, stopping.signal) : undefined
  let running: Promise<void> | undefined
  const triggers =
    options.hasInitialObjects && options.simulatedNodes > 0
      ? [...TRIGGERS, ...FURTHER_TRIGGERS, ...assumeReady]
      : TRIGGERS
  const rested =
    objects === 'atRest'
      ? Promise.race([
          controlPlane.nextWrite().then(() => {
            hasChanged = true
          }),
          Promise.allSettled([delay(REST_MS, undefined, { signal: stopping.signal })]),
        ])
      : Promise.resolve()
  const filledAt = systemClock.monotonic() + FILLING_MS
  controlPlane.onFirstObject(triggers, () => {
    const due = objects === 'beingFilled' ? pauseInWrites(controlPlane, systemClock, filledAt) : rested
    running = due.then(() => keepRunning({ ...options, onStarted, checks, review }, stopping.signal))
  })
  async function findingsOfPods(isFinal: boolean): Promise<Findings> {
    if (!isFinal || running === undefined || !hasChanged || options.simulatedNodes === 0)
      return world?.findings() ?? NO_FINDINGS
    await Promise.race([started.promise, delay(START_TIMEOUT_MS, undefined, { ref: false })])
    const timeoutMs = FINAL_WAIT_MS[strict ? 'strict' : 'otherwise']
    return (await world?.finalFindings(timeoutMs)) ?? { ...NO_FINDINGS, isIncomplete: true }
  }
  return {
    review,
    async findings(isFinal) {
      const findings = await findingsOfPods(isFinal)
      return review?.addTo(findings, isFinal, systemClock.now()) ?? findings
    },
    async stop() {
      stopping.abort()
      await running
    },
  }
}

/**
 * Resolves once the server has had no write for `PAUSE_MS`, or when the monotonic `deadline` has passed.
 * @internal
 */
export async function pauseInWrites(
  server: Pick<ControlPlane, 'nextWrite'>,
  clock: Clock,
  deadline: number,
): Promise<void> {
  for (let hasWritten = true; hasWritten && clock.monotonic() < deadline;) {
    const written = server.nextWrite().then(() => true)
    hasWritten = await Promise.race([written, clock.after(PAUSE_MS).then(() => false)])
  }
}

/**
 * Runs the simulation and restarts it after an error. Errors are only reported, so that a failing simulation does not
 * stop the API server.
 */
async function keepRunning(options: WorkloadsRun, signal: AbortSignal): Promise<void> {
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

/** Returns the URL of `workloads.ts`. It is computed so that the bundler leaves that module out of the member's own bundle. */
const moduleUrl = (): string => new URL(`./workloads${extname(import.meta.url)}`, import.meta.url).href
