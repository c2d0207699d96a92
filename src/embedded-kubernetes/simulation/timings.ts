/** Defines the delays of simulated pods and nodes. All are in milliseconds. */

export interface Timings {
  /** The time from a pod's arrival on its node until its containers run. The default is 500. */
  readonly startDelayMs: number
  /** The time from the start of a pod's containers until the pod is Ready. The default is 300. */
  readonly readyDelayMs: number
  /** The time from a pod's deletion until its containers have stopped, limited by its grace period. The default is 300. */
  readonly stopDelayMs: number
  /** How long the containers run in a pod whose `restartPolicy` is not Always, such as a Job's pod. The default is 1,000. */
  readonly runForMs: number
  /** The first backoff delay for a container that keeps exiting. The delay doubles, up to 30 times this value. The default is 10,000. */
  readonly restartBackoffMs: number
  /** The time from a machine's power-on until its kubelet runs. The default is 2,000. */
  readonly bootDelayMs: number
  /** The time from the kubelet's start until the node is Ready. The default is 500. */
  readonly nodeReadyDelayMs: number
  /** The interval at which a node's Lease is renewed. The default is 10,000. */
  readonly leaseRenewMs: number
  /** The time after which a node whose Lease has not been renewed becomes Ready=Unknown. The default is 40,000. */
  readonly nodeGraceMs: number
  /** The time after which the pods of a deleted node are removed. The default is 5,000. */
  readonly orphanGraceMs: number
}

const DEFAULTS: Timings = {
  startDelayMs: 500,
  readyDelayMs: 300,
  stopDelayMs: 300,
  runForMs: 1_000,
  restartBackoffMs: 10_000,
  bootDelayMs: 2_000,
  nodeReadyDelayMs: 500,
  leaseRenewMs: 10_000,
  nodeGraceMs: 40_000,
  orphanGraceMs: 5_000,
}

/**
 * Returns `given` with the defaults filled in.
 * @throws RangeError if a time is negative or not a finite number
 */
export function resolveTimings(given: Partial<Timings> = {}): Timings {
  const timings = { ...DEFAULTS, ...given }
  for (const [name, value] of Object.entries(timings)) {
    if (!Number.isFinite(value) || value < 0) throw new RangeError(`${name}: ${value} is no number of milliseconds`)
  }
  return timings
}
