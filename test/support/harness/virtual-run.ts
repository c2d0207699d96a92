/** Calls the run of `kobe node maintain` or `kobe node retire` in a world of `inWorld`, on its virtual clock, with functions in place of the commands. */

import { NODES } from '../../../src/api/builtin/node.ts'
import type { NodeSelector } from '../../../src/api/v1alpha1/managed-cluster.ts'
import { fnv1a64 } from '../../../src/base/fnv.ts'
import type { RunCheck } from '../../../src/core/maintain/command/checks.ts'
import type { MaintainRequest } from '../../../src/core/maintain/maintain-request.ts'
import { type CommandOutcome, type RunOptions, unfinishedCommands } from '../../../src/core/maintain/record/record.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { afterTimer, type Clock } from '../../../src/kube/clock.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import type { Log } from '../../../src/kube/log.ts'
import type { Call, Caller, Outcome, RunCluster, RunReceiver } from '../../../src/runs/caller.ts'
import { performRun } from '../../../src/runs/run.ts'
import { readRun } from '../../../src/runs/run-store.ts'
import { FakeApiServer, type Stored } from '../../explore/clusters/api-server.ts'
import type { FakeClock } from '../fakes/fake-clock.ts'

/** How long a process takes to start. */
const START_MS = 400
const STEP_MS = 2_000
const MAX_RUN_MS = 180 * 60_000
export const ONLY_IF = ['true', 'only-if', '{node}']

export interface RunWorld {
  readonly api: FakeApiServer
  readonly clock: FakeClock
  readonly log: Log
  /** Makes each list of all pods arrive one pod at a time, and each of these pages take so long. */
  readonly podPageMs?: number
}

export interface VirtualRun {
  readonly options?: Partial<RunOptions>
  readonly checks?: readonly RunCheck[]
  readonly answer?: (check: RunCheck, node: string | undefined, signal: AbortSignal) => Promise<CommandOutcome>
  /** Default: it reboots the node. */
  readonly command?: (node: string, call: Call) => Promise<CommandOutcome>
  /** The argument of the command, by which a resume can tell that it has changed. */
  readonly script?: string
  /** Further words of the command. */
  readonly words?: readonly string[]
  /** The text of the script. With null, the digest covers no script, as in release 0.10.0. */
  readonly content?: string | null
  readonly editedScript?: () => string | undefined
  readonly retriesChanged?: boolean
  /** The node that Kobe runs on. */
  readonly runsOn?: string
  readonly retry?: readonly string[]
  /** Default: the nodes whose command was running when Kobe was killed, as a user would answer who has looked at them. */
  readonly assumeDone?: readonly string[]
  /** Returns the exit code of `--only-if` for a node, or the error with which it crashes. */
  readonly onlyIf?: (node: string) => number | string
  readonly selector?: NodeSelector | undefined
  readonly windows?: MaintainRequest['windows']
  readonly receivers?: readonly Pick<RunReceiver, 'name' | 'type' | 'isHeartbeat'>[]
  /** Gets each request to a receiver, and returns its HTTP status. */
  readonly post?: (receiver: string, body: Stored) => number
  /** Collects what the run says. */
  readonly said?: string[]
  /** The run is cancelled as soon as this returns true. */
  readonly isCancelledWhen?: () => boolean
  /** The process is killed as soon as this returns true for the operation's status. */
  readonly diesWhen?: (status: Stored) => boolean
  /** The process is killed as soon as this returns true for an object that anybody has written. */
  readonly diesAfter?: (written: Stored) => boolean
}

async function reboot({ api, clock }: RunWorld, name: string): Promise<CommandOutcome> {
  for (const power of ['off', 'on']) {
    api.patch(NODES, { name }, { metadata: { annotations: { [NODE_ANNOTATIONS.power]: power } } })
    await clock.after(10_000)
  }
  return 0
}

/** Returns the command line that starts the run, or that resumes the one which the cluster has. */
export async function requestOf({ api }: RunWorld, run: VirtualRun): Promise<MaintainRequest> {
  const { options: { scheduled = false, ...options } = {}, retry = [], script = 'patch', words = [], selector } = run
  const { record } = (await readRun(api.client())) ?? {}
  const unknown = (record ? unfinishedCommands(record) : []).flatMap(([name, { outcome, retirement }]) =>
    outcome === undefined && !retirement?.isEmptied && !retry.includes(name) ? name : [],
  )
  const { assumeDone = unknown } = run
  return {
    verb: options.retirement ? 'retire' : 'maintain',
    mode: record && ((!scheduled && !options.change) || retry.length + assumeDone.length > 0) ? 'resume' : 'start',
    isScheduled: scheduled,
    command: options.retirement?.hasCommand === false ? [] : ['sh', script, '{node}', ...words],
    ...(run.content !== null && { scripts: { files: [script], content: run.content ?? '' } }),
    program: 'sh',
    onlyIf: run.onlyIf && ONLY_IF,
    checks: run.checks ?? [],
    windows: run.windows ?? [],
    hasSelectors: selector !== undefined,
    selection: { groups: ['workers'], restart: { when: 'Always' }, ...(selector && { selector }) },
    options: { settleTime: '0s', ...options },
    retry,
    assumeDone,
    ...{ dropsChecks: false, retriesChanged: run.retriesChanged === true, checksHosts: false, isDryRun: false },
    ...{ clusterOptions: [], overrideWords: [] },
  }
}

function withSlowPods<Client extends KubeClient>(client: Client, { clock, podPageMs }: RunWorld): Client {
  if (podPageMs === undefined) return client
  const lists = new Map<string, Stored>()
  async function list(type: Stored, options: Stored = {}): Promise<Stored> {
    if (type.plural !== 'pods' || options.fieldSelector || options.labelSelector)
      return await client.list(type, options)
    const { items, ...rest } = lists.get(options.continue) ?? (await client.list(type))
    const token = items.length > 1 ? String(lists.size) : undefined
    if (token) lists.set(token, { ...rest, items: items.slice(1) })
    await clock.after(podPageMs!)
    return { ...rest, items: items.slice(0, 1), continue: token }
  }
  return { ...client, list }
}

/** Returns what a process reaches the world through. Once `life` is aborted, no timer of it fires and no request of it arrives. */
export function connect(world: RunWorld, life: AbortSignal, isSilent = () => false): { cluster: RunCluster; log: Log } {
  const { api, clock, log } = world
  const setTimer: Clock['setTimer'] = (ms, fn) => clock.setTimer(ms, () => life.aborted || fn())
  const client = () => ({
    ...api.client(() => {
      if (life.aborted) throw new KubeError('Unreachable', 'the process is dead')
      if (isSilent()) throw new KubeError('Unreachable', 'connect ETIMEDOUT')
    }),
    close: () => undefined,
    disconnect: () => undefined,
  })
  const own: Log = {
    ...log,
    // A failed poll is only retried in the product, but here it is a defect.
    warn: (fields, message) => life.aborted || log[message === 'trying again' ? 'error' : 'warn'](fields, message),
    error: (fields, message) => life.aborted || log.error(fields, message),
    child: () => own,
  }
  const after: Clock['after'] = (ms, signal) => afterTimer(setTimer, ms, signal)
  const ownClock = { now: () => clock.now(), monotonic: () => clock.monotonic(), setTimer, after }
  return {
    cluster: {
      client: withSlowPods(client(), world),
      clientAt: client as Stored,
      clock: ownClock,
      context: 'virtual',
      server: 'virtual',
    },
    log: own,
  }
}

async function answerOf({ checks = [], answer }: VirtualRun, call: Call): Promise<CommandOutcome> {
  const node = call.values?.node
  return (await answer?.(checks.find(({ command }) => command === call.command)!, node, call.signal)) ?? 0
}

export interface VirtualProcess extends ReturnType<typeof connect> {
  /** Aborting `life` kills the process, and aborting `cancel` is its Ctrl-C. */
  readonly life: AbortController
  readonly cancel: AbortController
  readonly seen: { plan?: Stored; status?: Stored }
}

export function callerOf(
  world: RunWorld,
  run: VirtualRun,
  { life, cancel, cluster, log, seen }: VirtualProcess,
): Caller {
  const { clock } = world
  const { command = (node) => reboot(world, node) } = run
  return {
    editedScript: run.editedScript,
    ...{ identity: `process at ${clock.now()}`, host: 'laptop' },
    receivers: (run.receivers ?? []).map((one) => ({
      ...one,
      endpoint: {
        url: new URL(`http://127.0.0.1/${one.name}`),
        routingKey: undefined,
        signingKeys: undefined,
        ca: undefined,
      },
    })),
    ...{ cancel: cancel.signal, kill: new AbortController().signal },
    ...{ until: () => undefined, showCheck: () => undefined, keepReport: () => undefined },
    surroundings: async () => ({
      own: [run.runsOn ?? []].flat(),
      ownBootId: undefined,
      server: { host: 'virtual', addresses: [] },
    }),
    say: (_kind, text) => run.said?.push(text),
    confirm: async () => undefined,
    showOutcome: async () => undefined,
    causeOf: ({ message }) => message,
    async showPlan({ plan }) {
      seen.plan = plan
    },
    runCommand: (call) => command(call.values.node, call),
    async capture(call) {
      if (life.signal.aborted) return { outcome: 0, stdout: [], line: '' }
      if (call.command.join() !== ONLY_IF.join()) return { outcome: await answerOf(run, call), stdout: [], line: '' }
      const answer = run.onlyIf!(call.values!.node)
      return typeof answer === 'string'
        ? { outcome: 1, stdout: [], line: answer }
        : { outcome: answer, stdout: [], line: '' }
    },
    follow() {
      seen.status = {}
      return {
        note: () => undefined,
        done: async () => undefined,
        operation({ status = {} }) {
          seen.status = status
          if (status.finishedAt === undefined && run.diesWhen?.(status)) life.abort()
          if (run.isCancelledWhen?.()) cancel.abort()
        },
      }
    },
    virtual: {
      ...{ tickMs: STEP_MS, id: `maintain-${clock.now()}`, log, digestOf: (text, salt) => fnv1a64(salt + text) },
      async request(url, { body }) {
        const status = life.signal.aborted ? 500 : run.post!(new URL(url).pathname.slice(1), JSON.parse(String(body)))
        return { status, headers: { 'retry-after': '1' } } as Stored
      },
      startHost: async () => ({ client: new FakeApiServer(cluster.clock).client(), close: async () => undefined }),
    },
  }
}

/** Performs the request, and moves the clock until it has an outcome or its process is killed. */
async function perform(world: RunWorld, request: MaintainRequest, run: VirtualRun) {
  const { clock } = world
  const [life, cancel] = [new AbortController(), new AbortController()]
  const { cluster, log } = connect(world, life.signal)
  const seen: { plan?: Stored; status?: Stored; outcome?: Outcome; failure?: unknown } = {}
  const caller = callerOf(world, run, { life, cancel, cluster, log, seen })
  if (run.diesAfter) world.api.listeners.push(({ object }) => seen.outcome || (run.diesAfter!(object) && life.abort()))
  await clock.advance(START_MS)
  performRun(request, cluster, caller).then(
    (outcome) => Object.assign(seen, { outcome }),
    (failure: unknown) => Object.assign(seen, { failure }),
  )
  for (const deadline = clock.now() + MAX_RUN_MS; !seen.outcome && !life.signal.aborted;) {
    if ('failure' in seen) throw seen.failure
    if (clock.now() > deadline) throw new Error(`the run does not end: ${seen.status?.message}`)
    await clock.advance(seen.status && !seen.status.finishedAt ? STEP_MS : 100)
  }
  return seen
}

/**
 * Starts a run, or resumes the one that the cluster has. It returns the operation's last status with its timeline, or the
 * phase `Refused` or `Idle` if no operation has begun.
 */
export async function runVirtually(world: RunWorld, run: VirtualRun = {}): Promise<Stored> {
  const { plan, status, outcome } = await perform(world, await requestOf(world, run), run)
  const { timeline, error } = outcome ?? {}
  if (status || !outcome)
    return {
      ...status,
      plan,
      error,
      timeline,
      isKilled: outcome === undefined,
    }
  const message = [error?.message, error?.advice.why].filter(Boolean).join(': ')
  return { phase: error && error.kind !== 'Failed' ? 'Refused' : 'Idle', message, plan, error }
}

/** Does what `--abort` does. */
export async function abortVirtually(
  world: RunWorld,
  verb: MaintainRequest['verb'],
  selector?: NodeSelector,
  change?: string,
) {
  const request = {
    ...(await requestOf(world, { selector, options: change ? { change } : {} })),
    verb,
    mode: 'abort',
  } as const
  const { abort, error } = (await perform(world, request, {})).outcome!
  if (error) throw error
  return abort!
}
