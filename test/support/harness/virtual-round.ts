/** Calls the round of `kobe node maintain --file` on several clusters that share one virtual clock. */

import { LEASES, NODE_LEASE_NAMESPACE } from '../../../src/api/builtin/coordination.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import type { Wave } from '../../../src/core/maintain/rounds/round.ts'
import { type Log, silentLog } from '../../../src/kube/log.ts'
import { performRound } from '../../../src/runs/rounds/round.ts'
import type { RoundCaller, RoundOutcome } from '../../../src/runs/rounds/round-caller.ts'
import { FakeApiServer, isPoweredOff, isReady } from '../../explore/clusters/api-server.ts'
import { startCluster } from '../../explore/clusters/run-scenario.ts'
import { restartOf } from '../../explore/clusters/scenario.ts'
import { FakeClock } from '../fakes/fake-clock.ts'
import { seededRandom } from '../fixtures/seeded-random.ts'
import { deployment } from '../safeguards/hazard.ts'
import { callerOf, connect, type RunWorld, requestOf, type VirtualRun } from './virtual-run.ts'

export interface Fleet {
  readonly clock: FakeClock
  readonly worlds: ReadonlyMap<string, RunWorld>
  /** The clusters that answer no request now. */
  readonly silent: Set<string>
}

export interface ClusterSize {
  readonly workers: number
  /** The pods of its only Deployment, `web`. */
  readonly replicas: number
}

/** Kubelets that run renew their Leases during a jump. Otherwise, every node would be NotReady for a moment after it. */
class FleetClock extends FakeClock {
  readonly worlds = new Map<string, RunWorld>()

  override async skip(ms: number): Promise<void> {
    const jump = super.skip(ms)
    const renewTime = new Date(this.now()).toISOString().replace('Z', '000Z')
    for (const { api } of this.worlds.values())
      for (const { metadata } of api.all(NODES).filter((node) => isReady(node) && !isPoweredOff(node)))
        api.patch(LEASES, { namespace: NODE_LEASE_NAMESPACE, name: metadata.name }, { spec: { renewTime } })
    await jump
  }
}

/** Starts the clusters, and throws if a controller has met a defect of its own by the time that `act` has ended. */
export async function inFleet<T>(
  sizes: Readonly<Record<string, ClusterSize>>,
  act: (fleet: Fleet) => Promise<T>,
): Promise<T> {
  const clock = new FleetClock()
  const bugs: unknown[] = []
  const error = ({ err }: { err?: unknown }) =>
    (err instanceof TypeError || err instanceof RangeError) && bugs.push(err)
  const log: Log = { ...silentLog, error, child: () => log }
  // Controllers take their jitter from here.
  const { random } = Math
  Math.random = seededRandom(1)
  try {
    const { worlds } = clock
    for (const [name, { workers, replicas }] of Object.entries(sizes)) {
      const world = { api: new FakeApiServer(clock), clock, log }
      const scenario = restartOf({ apps: replicas > 0 ? [deployment('web', replicas)] : [] }, { workers })
      await startCluster({ ...world, scenario })
      worlds.set(name, world)
    }
    const result = await act({ clock, worlds, silent: new Set() })
    if (bugs.length > 0) throw new Error('a controller has thrown', { cause: bugs[0] })
    return result
  } finally {
    Math.random = random
  }
}

export const waveOf = (contexts: readonly string[], more: Partial<Wave> = {}): Wave => ({
  ...{ contexts, bakeMs: 0, maxClusters: 1, requireProof: true },
  ...more,
})

export interface VirtualRound {
  readonly waves: readonly Wave[]
  /** The options, the command and the checks, as they are in one cluster. */
  runIn(context: string): VirtualRun
  readonly mode?: 'resume' | 'abort'
  readonly only?: string
  readonly skipsGate?: boolean
  readonly isEdited?: boolean
  readonly approves?: boolean
  /** The value of `--until`. */
  readonly forMs?: number | undefined
}

export interface RoundProcess {
  /** Aborting it kills the process. */
  readonly life: AbortController
  readonly said: string[]
  outcome?: RoundOutcome
  crash?: unknown
}

export const hasEnded = ({ life, outcome, crash }: RoundProcess): boolean => life.signal.aborted || !!outcome || !!crash

let connections = 0

/** Starts a process, which works while the test moves the clock. */
export function startRound(fleet: Fleet, round: VirtualRound): RoundProcess {
  const { waves, only, mode = 'start', skipsGate = false, isEdited = false, forMs } = round
  const [life, cancel] = [new AbortController(), new AbortController()]
  const process: RoundProcess = { life, said: [] }
  const until = forMs && fleet.clock.now() + forMs
  function connectTo(context: string) {
    const world = fleet.worlds.get(context)!
    const { cluster, log } = connect(world, life.signal, () => fleet.silent.has(context))
    const caller = callerOf(world, round.runIn(context), { life, cancel, cluster, log, seen: {} })
    return {
      cluster: { ...cluster, context },
      caller: { ...caller, identity: `process ${connections++}`, until: () => until },
    }
  }
  const first = only ?? waves[0]!.contexts[0]!
  const caller: RoundCaller = {
    cancel: cancel.signal,
    editedScript: round.runIn(first).editedScript,
    receivers: connectTo(first).caller.receivers,
    say: (_kind, text) => process.said.push(text),
    connect: async (context) => ({
      ...connectTo(context),
      clusterOptions: [],
      close: () => undefined,
    }),
    showPlan: async () => undefined,
    confirm: async () => undefined,
  }
  requestOf(fleet.worlds.get(first)!, { assumeDone: [], ...round.runIn(first) })
    .then((request) =>
      performRound(
        { request: { ...request, mode }, waves, only, skipsGate, isEdited, approves: round.approves },
        caller,
      ),
    )
    .then(
      (outcome) => life.signal.aborted || Object.assign(process, { outcome }),
      (crash: unknown) => life.signal.aborted || Object.assign(process, { crash }),
    )
  return process
}

const MAX_ROUND_MS = 3_600_000

/** Moves the clock until the processes have ended. Returns false if that takes more than an hour. */
async function awaitRounds({ clock }: Fleet, processes: readonly RoundProcess[]): Promise<boolean> {
  for (const deadline = clock.now() + MAX_ROUND_MS; !processes.every(hasEnded); await clock.advance(1_000))
    if (clock.now() > deadline) return false
  for (const { crash } of processes) if (crash) throw crash
  return true
}

export async function runRound(fleet: Fleet, round: VirtualRound): Promise<RoundOutcome> {
  const process = startRound(fleet, round)
  if (!(await awaitRounds(fleet, [process]))) throw new Error(`the round does not end: ${process.said.at(-1)}`)
  return process.outcome!
}
