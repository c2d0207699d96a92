/** Implements `kobe node freeze`, `unfreeze` and `cancel` for the run of a cluster, with nothing but a kubeconfig. */

import type { Node } from '../../../../api/builtin/node.ts'
import { RUN_DEFAULTS } from '../../../../api/run-defaults.ts'
import { formatTimestamp } from '../../../../api/timestamp.ts'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import { asTyped } from '../../../../base/shell-quoted.ts'
import {
  describeFreeze,
  freezesToLift,
  type Intervention,
  withFreeze,
} from '../../../../core/maintain/record/interventions.ts'
import {
  commandsLeftRunning,
  lifeOf,
  type RunLife,
  type RunState,
  workerOf,
} from '../../../../core/maintain/record/run-life.ts'
import { describeOutcome } from '../../../../core/maintain/turns/command-stage.ts'
import { randomHex } from '../../../../operator/random-hex.ts'
import { askUser, GRANT_RIGHTS } from '../../../../runs/require-rights.ts'
import { observePresence, type Presence, updateLease } from '../../../../runs/run-lock.ts'
import { readRun } from '../../../../runs/run-store.ts'
import { type CommandContext, type CommandInput, durationOption, stringOption } from '../../../define-command.ts'
import { clusterError, connectUserCluster, type UserCluster } from '../../../host/user-cluster.ts'
import { EXIT, UserError } from '../../../user-error.ts'
import { clusterChoice, clusterOptionsOf, reasonOption } from '../kubeconfig-options.ts'

export async function inCluster(
  context: CommandContext,
  input: CommandInput,
  act: (cluster: UserCluster) => Promise<void>,
): Promise<undefined> {
  const cluster = connectUserCluster(context, clusterChoice(context, input))
  try {
    await act(cluster)
  } catch (error) {
    context.signal.throwIfAborted()
    throw clusterError(cluster, error, GRANT_RIGHTS)
  } finally {
    cluster.client.close()
  }
}

type SeenRun = RunState & Pick<Presence, 'requests'> & { readonly waiting: RunState['record'] }

/** Reads the state of the run. That takes up to a few seconds while its Lease has a holder. */
export async function observeRun(
  { signal }: CommandContext,
  { client, clock }: UserCluster,
  before?: RunState,
  nodes?: readonly Node[],
): Promise<SeenRun> {
  const presence = await observePresence(client, { clock, signal })
  const stored = await readRun(client, nodes)
  // No command starts before the run has a record.
  const commandTimeout = stored ? (stored.record?.options ?? RUN_DEFAULTS).commandTimeout : '0s'
  const life = lifeOf(presence, commandTimeout, clock.now(), before?.life)
  return {
    life,
    record: stored?.record,
    waiting: stored?.waiting?.record,
    writer: stored?.writer,
    requests: presence.requests,
  }
}

export const describeSilence = ({ holder, since, endsAt }: Extract<RunLife, { since: number }>): string =>
  `${holder} has not renewed the lock since ${formatTimestamp(since)}. It may be dead, or be cut off while its commands go on, so it counts as working until ${formatTimestamp(endsAt)}, unless --resume or --abort takes over`

/** Returns a `kobe node` command line for the cluster that this one has named. */
export const lineFor = (input: CommandInput, verb: string, ...rest: string[]): string =>
  ['kobe', 'node', verb, ...clusterOptionsOf(input), ...rest].map(asTyped).join(' ')

async function newRequest({ signal }: CommandContext, cluster: UserCluster, reason?: string): Promise<Intervention> {
  const requestedBy = await askUser(cluster, signal)
  return omitUndefined({ id: randomHex(8), requestedBy, since: formatTimestamp(cluster.clock.now()), reason })
}

/** A run reads its Lease every two seconds, so only one that is suspended or cut off takes this long. */
const ACKNOWLEDGEMENT_MS = 30_000

const isAcknowledged = ({ record }: RunState, { id }: Intervention): boolean =>
  record?.acknowledged?.includes(id) === true

function unacknowledged(input: CommandInput, { life }: RunState, ...advice: string[]): UserError {
  if (life.state === 'Silent')
    return new UserError('the run does not answer, and has not acknowledged the request', {
      why: describeSilence(life),
      fix: [
        `check that machine; the request stays stored, and the run obeys it if it returns. If the process is dead, \`${lineFor(input, 'status')}\` says what it has left, and how to go on`,
        ...advice,
      ].join('. '),
      exitCode: EXIT.timeout,
    })
  return new UserError('the run has not acknowledged the request in time', {
    why: `${workerOf(life)} holds the lock; it may be waiting for a confirmation`,
    fix: ['stop it on that machine with Ctrl-C or `kill -INT`; the request stays stored', ...advice].join('. '),
    exitCode: EXIT.timeout,
  })
}

export const freezeRun = (
  context: CommandContext,
  input: CommandInput,
  ofFile?: Pick<Intervention, 'id' | 'change'>,
): Promise<undefined> =>
  inCluster(context, input, async (cluster) => {
    const { output } = context
    const freeze = { ...(await newRequest(context, cluster, reasonOption(input))), ...ofFile }
    await updateLease(cluster.client, (holder, requests) => ({
      holder,
      requests: { ...requests, freezes: withFreeze(requests.freezes, freeze) },
    }))
    const deadline = cluster.clock.monotonic() + ACKNOWLEDGEMENT_MS
    let seen = await observeRun(context, cluster)
    while (!isAcknowledged(seen, freeze) && workerOf(seen.life) !== undefined) {
      if (cluster.clock.monotonic() >= deadline) throw unacknowledged(input, seen)
      seen = await observeRun(context, cluster, seen)
    }
    const run = isAcknowledged(seen, freeze) ? seen.record?.id : undefined
    const others = seen.requests.freezes.filter(({ id }) => id !== freeze.id)
    await output.result({ context: cluster.context, freeze, run, others }, () => {
      const pausing = run === undefined ? 'No run is working' : `${run} pauses after the nodes in progress`
      output.line(`Runs are frozen in ${cluster.context}. ${pausing}, and none starts or resumes.`)
      for (const other of others) output.line(`This also holds: ${describeFreeze(other)}`)
      if (others.length > 0)
        output.line(`To lift only yours, run \`${lineFor(input, 'unfreeze', '--id', freeze.id)}\`.`)
      output.line("This does not hold Kobe's operator, which `kobe node freeze CLUSTER` does.")
    })
  })

const describeUnknown = (id: string | undefined, lifted: readonly Intervention[]): string =>
  id !== undefined && lifted.length === 0 ? `there is no freeze ${id}, and ` : ''

/** With `change`, it lifts only what `freeze --file` has set, and other freezes, such as an approval, stay without an error. */
export const unfreezeRun = (context: CommandContext, input: CommandInput, change?: string): Promise<undefined> =>
  inCluster(context, input, async (cluster) => {
    const id = stringOption(input, 'id')
    const asked = { user: await askUser(cluster, context.signal), id, all: input.options.all }
    const isMeant = (freeze: Intervention): boolean => change === undefined || freeze.change === change
    let lifted: readonly Intervention[] = []
    let holding: readonly Intervention[] = []
    await updateLease(cluster.client, (holder, requests) => {
      lifted = freezesToLift(requests.freezes.filter(isMeant), asked)
      holding = requests.freezes.filter((freeze) => !lifted.includes(freeze))
      return lifted.length === 0 ? undefined : { holder, requests: { ...requests, freezes: holding } }
    })
    const lines = lifted.map((freeze) => `lifted: ${describeFreeze(freeze)}`)
    if (holding.some(isMeant))
      throw new UserError(`${describeUnknown(id, lifted)}runs are still frozen in ${cluster.context}`, {
        why: [...lines, ...holding.map((freeze) => `holds: ${describeFreeze(freeze)}`)].join('; '),
        fix: `ask whoever froze it; lift one freeze with \`${lineFor(input, 'unfreeze', '--id', 'ID')}\`, or add --all to lift every freeze`,
      })
    await context.output.result({ context: cluster.context, lifted, ...(change && { holding }) }, () => {
      const state = holding.map((freeze) => `This still holds: ${describeFreeze(freeze)}`)
      for (const line of [...lines, ...(state.length > 0 ? state : [`Runs are not frozen in ${cluster.context}.`])])
        context.output.line(line)
    })
  })

/** Returns a sentence for a scheduled run, which a cancellation does not keep from starting again. */
const nextNight = (input: CommandInput, ...states: RunState[]): string[] =>
  states.some(({ record }) => record?.options.scheduled)
    ? [`The run is scheduled, so the next night goes on unless you run \`${lineFor(input, 'freeze')}\``]
    : []

interface Cancelling {
  readonly input: CommandInput
  readonly cancel: Intervention & { readonly holder: string }
  /** How long to wait for the end of the process once it has acknowledged the request, or undefined for no wait. */
  readonly waitMs: number | undefined
  readonly advice: (state: RunState) => string[]
}

/** Throws unless the end of the cancelled process means that nothing of the run goes on. */
function requireCleanEnd({ cancel, advice }: Cancelling, last: RunState, next: RunState): void {
  const running = commandsLeftRunning(last, next)
  const successor = workerOf(next.life)
  if (successor !== undefined && ![last, next].some((one) => isAcknowledged(one, cancel)))
    throw new UserError('another process has taken over, and nobody has acknowledged the request', {
      why: `the request was for ${cancel.holder}, and ${successor} now holds the lock`,
      fix: ['to stop that one too, cancel again', ...advice(next)].join('. '),
      exitCode: EXIT.timeout,
    })
  if (running.length > 0)
    throw new UserError('the run has ended, but a command of it may still be running', {
      why: running.map(([name, command]) => `${name}: ${describeOutcome(command)}`).join('; '),
      fix: [`check the node, and ${cancel.holder}`, ...advice(next)].join('. '),
      exitCode: EXIT.timeout,
    })
}

const notEnded = (input: CommandInput, { life }: RunState, ...advice: string[]): UserError =>
  new UserError('the run is cancelled, but has not ended within --timeout', {
    why: life.state === 'Silent' ? `it does not answer: ${describeSilence(life)}` : undefined,
    fix: [`see its nodes in progress with \`${lineFor(input, 'status')}\``, ...advice].join('. '),
    exitCode: EXIT.timeout,
  })

/** Follows the process until it has ended, or, without a wait, until it has acknowledged the request. Returns the last state. */
async function followCancel(
  context: CommandContext,
  cluster: UserCluster,
  cancelling: Cancelling,
  first: RunState,
): Promise<RunState> {
  const { input, cancel, waitMs, advice } = cancelling
  const { clock } = cluster
  let last = first
  async function look(): Promise<void> {
    const next = await observeRun(context, cluster, last)
    if (workerOf(next.life) !== cancel.holder) requireCleanEnd(cancelling, last, next)
    noteSilence(context, last, next)
    last = next
  }
  /** Looks until `isEnough` says so or the process has ended, and throws what `late` returns after `ms`. */
  async function watch(ms: number, late: typeof notEnded, isEnough: () => boolean): Promise<void> {
    const deadline = clock.monotonic() + ms
    while (workerOf(last.life) === cancel.holder && !isEnough()) {
      if (clock.monotonic() >= deadline) throw late(input, last, ...advice(last))
      await look()
    }
  }
  await watch(Math.min(ACKNOWLEDGEMENT_MS, waitMs ?? ACKNOWLEDGEMENT_MS), unacknowledged, () =>
    isAcknowledged(last, cancel),
  )
  if (waitMs !== undefined) await watch(waitMs, notEnded, () => false)
  return last
}

function noteSilence({ output }: CommandContext, last: RunState, { life }: RunState): void {
  if (life.state === 'Silent' && last.life.state !== 'Silent')
    output.note(`kobe: the run does not answer: ${describeSilence(life)}`)
}

export const cancelRun = (context: CommandContext, input: CommandInput): Promise<undefined> =>
  inCluster(context, input, async (cluster) => {
    const { output } = context
    const waitMs = durationOption(input, 'timeout') ?? (input.options.wait ? Number.POSITIVE_INFINITY : undefined)
    const first = await observeRun(context, cluster)
    const advice = (state: RunState): string[] => nextNight(input, first, state)
    const holder = workerOf(first.life)
    if (holder === undefined)
      throw new UserError(`no run is working in ${cluster.context}`, {
        fix: `to give up an unfinished run, use --abort; to keep runs from starting, use \`${lineFor(input, 'freeze')}\``,
        exitCode: EXIT.notFound,
      })
    const cancel = { ...(await newRequest(context, cluster)), holder }
    await updateLease(cluster.client, (present, requests) =>
      present === holder ? { holder, requests: { ...requests, cancel } } : undefined,
    )
    if (first.life.state === 'Silent') output.note('kobe: the run does not answer; waiting for it to return')
    const last = await followCancel(context, cluster, { input, cancel, waitMs, advice }, first)
    const run = (last.record ?? first.record)?.id
    const ended = workerOf(last.life) !== holder
    await output.result({ context: cluster.context, run, ended, scheduled: advice(last).length > 0 }, () => {
      const end = ended ? 'has ended' : 'ends after the nodes in progress'
      output.line(`${run ?? 'The run'} ${end}; \`${lineFor(input, 'status')}\` says what is left.`)
      for (const sentence of advice(last)) output.line(`${sentence}.`)
    })
  })
