/** Runs the runner of `kobe node maintain` or `kobe node retire` in a world of `inWorld`, on its virtual clock, with functions in place of the commands. */

import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import type { NodeSelector } from '../../../src/api/v1alpha1/managed-cluster.ts'
import { RUN_DEFAULTS } from '../../../src/cli/commands/node/maintain/maintain-options.ts'
import { nodesToGiveBack } from '../../../src/cli/commands/node/maintain/retirement.ts'
import type { RunCheck } from '../../../src/core/maintain/checks.ts'
import { mayStillRun, withFinishedNodes } from '../../../src/core/maintain/command-stage.ts'
import type { CommandOutcome, RunOptions, RunRecord } from '../../../src/core/maintain/record.ts'
import { RUN_OBJECT, unfinishedCommands } from '../../../src/core/maintain/record.ts'
import { resumedRecord } from '../../../src/core/maintain/resume.ts'
import { nodesToRetire } from '../../../src/core/maintain/retired-nodes.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import type { Log } from '../../../src/kube/log.ts'
import { type Answers, chooseNodes, plannedNodes } from '../../../src/runs/choose-nodes.ts'
import { releaseNodes } from '../../../src/runs/node-marks.ts'
import { OperationRunner } from '../../../src/runs/operation-runner.ts'
import { RunLock } from '../../../src/runs/run-lock.ts'
import { RunStore, readRun } from '../../../src/runs/run-store.ts'
import type { RunnerChecks } from '../../../src/runs/runner-checks.ts'
import { FakeApiServer, type Stored } from '../../explore/clusters/api-server.ts'
import type { FakeClock } from '../fakes/fake-clock.ts'

const MINUTE_MS = 60_000
const STEP_MS = 2_000
const MAX_RUN_MS = 180 * MINUTE_MS

export interface RunWorld {
  readonly api: FakeApiServer
  readonly clock: FakeClock
  readonly log: Log
}

export interface VirtualRun {
  readonly options?: Partial<RunOptions>
  readonly checks?: readonly RunCheck[]
  readonly answer?: RunnerChecks['run']
  /** Default: it reboots the node. */
  readonly command?: (node: string) => Promise<CommandOutcome>
  readonly retry?: readonly string[]
  /** Returns the exit code of `--only-if` for a node. */
  readonly onlyIf?: (node: string) => number
  /** Chooses the nodes of a retirement. */
  readonly selector?: NodeSelector
  /** The run is cancelled as soon as this returns true. */
  readonly isCancelledWhen?: () => boolean
  /** The process is killed as soon as this returns true for the operation's status. */
  readonly diesWhen?: (status: Stored) => boolean
}

/** Moves the clock until the promise has settled. */
async function driven<T>({ clock }: RunWorld, promise: Promise<T>): Promise<T> {
  let isSettled = false
  const result = promise.finally(() => {
    isSettled = true
  })
  result.catch(() => undefined)
  while (!isSettled) await clock.advance(100)
  return await result
}

async function reboot({ api, clock }: RunWorld, name: string): Promise<CommandOutcome> {
  for (const power of ['off', 'on']) {
    api.patch(NODES, { name }, { metadata: { annotations: { [NODE_ANNOTATIONS.power]: power } } })
    await clock.after(10_000)
  }
  return 0
}

function firstRecord({ api, clock }: RunWorld, { options, selector }: VirtualRun): RunRecord {
  return {
    id: `maintain-${clock.now()}`,
    startedAt: new Date(clock.now()).toISOString(),
    options: { ...RUN_DEFAULTS, settleTime: '0s', ...options },
    selection: { groups: ['workers'], restart: { when: 'Always' }, ...(selector && { selector }) },
    ...(selector && { nodes: nodesToRetire(selector, api.all(NODES)) }),
    commands: new Map(),
  }
}

function answersOf(onlyIf: (node: string) => number, nodes: readonly Stored[]): Answers {
  const { unneeded = [], unanswered = [] } = Object.groupBy(
    nodes.map(({ metadata: { name } }) => ({ node: name, why: `--only-if exited with ${onlyIf(name)}` })),
    ({ node }) => ['needed', 'unneeded'][onlyIf(node)] ?? 'unanswered',
  )
  return { unneeded, unanswered }
}

/** Starts a run, or resumes the one that the cluster has. It returns the operation's last status, and its timeline. */
export async function runVirtually(world: RunWorld, run: VirtualRun = {}) {
  const { api, clock, log } = world
  const { options = {}, retry = [], command = (node) => reboot(world, node) } = run
  const life = new AbortController()
  const target = api.client(() => {
    if (life.signal.aborted) throw new KubeError('Unreachable', 'the process is dead')
  })
  const lock = new RunLock(target, `process at ${clock.now()}`, clock)
  await driven(
    world,
    lock.acquire(life.signal, () => undefined),
  )
  const stored = await readRun(target)
  const resumed = stored?.record && withFinishedNodes(stored.record, api.all(NODES))
  // The CLI refuses a resume until the user has confirmed a retiring command whose outcome is unknown.
  const assumeDone = (resumed ? unfinishedCommands(resumed) : []).flatMap(([name, one]) =>
    one.retirement && !one.retirement.isEmptied && mayStillRun(one) && !retry.includes(name) ? name : [],
  )
  const record = resumed
    ? resumedRecord(resumed, api.all(NODES), { options, retry, assumeDone }, clock.now())
    : firstRecord(world, run)
  const store = new RunStore(target, lock, record, stored)
  const runner = await driven(
    world,
    OperationRunner.start({
      store,
      lock,
      clock,
      log,
      target,
      clientAt: () => Object.assign(api.client(), { close: () => undefined }) as Stored,
      leftOut: new Map(),
      retried: retry,
      run: (node) => command(node.metadata.name),
      checks: { all: run.checks ?? [], timeoutMs: MINUTE_MS, run: run.answer ?? (async () => 0) },
      startHost: async () => ({ client: new FakeApiServer(clock).client(), close: async () => undefined }),
    }),
  )
  const { onlyIf } = run
  const renewal = { id: `maintain-${clock.now()}`, startedAt: new Date(clock.now()).toISOString() }
  const { plan } = await driven(
    world,
    chooseNodes({
      ...{ runner, store, nodes: api.all(NODES), signal: life.signal },
      ask: onlyIf && (async (nodes) => answersOf(onlyIf, nodes)),
      renew: resumed && options.scheduled ? () => ({ ...renewal, options: record.options }) : undefined,
    }),
  )
  const die = async (): Promise<void> => {
    life.abort()
    lock.lost ??= 'the process is dead'
    await driven(world, runner.close())
  }
  if (run.selector !== undefined && plan.refused !== undefined) {
    await driven(world, lock.release())
    await die()
    return { phase: 'Refused', message: plan.refused.message, plan } as Stored
  }
  store.record = { nodes: plannedNodes(plan), ...store.record }
  await store.save()
  await driven(
    world,
    runner.begin(() => undefined),
  )
  const deadline = clock.now() + MAX_RUN_MS
  const status = (): Stored => runner.operation?.status ?? {}
  while (!runner.isOver && !run.diesWhen?.(status())) {
    if (clock.now() > deadline) throw new Error(`the run does not end: ${status().message}`)
    if (run.isCancelledWhen?.() && !runner.operation?.spec.cancel) await runner.cancel()
    await Promise.all([
      runner.poll().catch((err: unknown) => log.error({ err }, 'a poll failed')),
      clock.advance(STEP_MS),
    ])
  }
  const result = { ...status(), plan, timeline: await runner.timeline(), isKilled: !runner.isOver }
  if (runner.isOver) {
    store.record = withFinishedNodes(store.record, api.all(NODES))
    await driven(world, runner.halt())
    await runner.save()
    await runner.keepTurns(true)
    await runner.save()
    const isFinal = result.phase === 'Succeeded'
    await releaseNodes(target, api.all(NODES), { record: store.record, isFinal, now: clock.now() })
    if (isFinal) await store.remove()
    await driven(world, runner.close())
    await driven(world, lock.release())
  } else await die()
  return result
}

/** Does what `kobe node retire --abort` does. */
export async function abortVirtually({ api, clock }: RunWorld, selector?: NodeSelector): Promise<void> {
  const stored = await readRun(api.client())
  const nodes = api.all(NODES)
  const givesBack = new Set(nodesToGiveBack(selector, stored?.record, nodes).givenBack)
  await releaseNodes(api.client(), nodes, { record: stored?.record, isFinal: true, givesBack, now: clock.now() })
  if (stored !== undefined) api.delete(CONFIG_MAPS, RUN_OBJECT)
}
