/** Implements `kobe node freeze`, `unfreeze` and `cancel` for the run of a cluster, with nothing but a kubeconfig. */

import { formatDuration } from '../../../../api/duration.ts'
import { formatTimestamp } from '../../../../api/timestamp.ts'
import { omitUndefined } from '../../../../base/omit-undefined.ts'
import { describeRequest, type RunRequest } from '../../../../core/maintain/requests.ts'
import { systemClock as clock } from '../../../../kube/clock.ts'
import { observePresence, updateLease } from '../../../../operator/maintain/run-lock.ts'
import { readRun } from '../../../../operator/maintain/run-store.ts'
import { randomHex } from '../../../../operator/random-hex.ts'
import { type CommandContext, type CommandInput, durationOption } from '../../../define-command.ts'
import { askUser, clusterError, connectUserCluster, type UserCluster } from '../../../host/user-cluster.ts'
import { EXIT, UserError } from '../../../user-error.ts'
import { clusterChoice, reasonOption } from '../kubeconfig-options.ts'
import { GRANT_RIGHTS } from '../maintain/require-rights.ts'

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

async function newRequest({ signal }: CommandContext, cluster: UserCluster, reason?: string): Promise<RunRequest> {
  const requestedBy = await askUser(cluster, signal)
  return omitUndefined({ id: randomHex(8), requestedBy, since: formatTimestamp(clock.now()), reason })
}

/** A run reads its Lease every two seconds, so only one that is suspended or cut off takes this long. */
const ACKNOWLEDGEMENT_MS = 30_000

/** Returns the process of the run, or undefined if none is alive. A wrong "none" would promise too much, so this takes its time. */
const liveProcess = async ({ signal }: CommandContext, { client }: UserCluster): Promise<string | undefined> =>
  (await observePresence(client, { clock, signal, isThorough: true })).live

/** Returns the name of the live run once it has acknowledged the request, or undefined if no run is alive. */
async function acknowledgement(
  context: CommandContext,
  cluster: UserCluster,
  { id }: RunRequest,
): Promise<string | undefined> {
  const deadline = clock.monotonic() + ACKNOWLEDGEMENT_MS
  for (;;) {
    const live = await liveProcess(context, cluster)
    const { record } = (await readRun(cluster.client)) ?? {}
    if (record?.acknowledged?.includes(id)) return record.id
    if (live === undefined) return undefined
    if (clock.monotonic() >= deadline)
      throw new UserError(`the run has not acknowledged the request within ${formatDuration(ACKNOWLEDGEMENT_MS)}`, {
        why: `${live} holds the lock; it may be waiting for a confirmation, or be an earlier release, which takes no requests`,
        fix: 'stop it on that machine with Ctrl-C or `kill -INT`; the request stays stored',
        exitCode: EXIT.timeout,
      })
  }
}

export const freezeRun = (context: CommandContext, input: CommandInput): Promise<undefined> =>
  inCluster(context, input, async (cluster) => {
    const freeze = await newRequest(context, cluster, reasonOption(input))
    await updateLease(cluster.client, (holder, requests) => {
      const others = requests.freezes.filter(({ requestedBy }) => requestedBy !== freeze.requestedBy)
      return { holder, requests: { ...requests, freezes: [...others, freeze] } }
    })
    const run = await acknowledgement(context, cluster, freeze)
    await context.output.result({ context: cluster.context, freeze, run }, () => {
      const pausing = run === undefined ? 'No run is working' : `${run} pauses after the nodes in progress`
      context.output.line(`Runs are frozen in ${cluster.context}. ${pausing}, and none starts or resumes.`)
      context.output.line("This does not hold Kobe's operator, which `kobe node freeze CLUSTER` does.")
    })
  })

export const unfreezeRun = (context: CommandContext, input: CommandInput): Promise<undefined> =>
  inCluster(context, input, async (cluster) => {
    const user = await askUser(cluster, context.signal)
    let lifted: RunRequest[] = []
    let holding: RunRequest[] = []
    await updateLease(cluster.client, (holder, requests) => {
      lifted = requests.freezes.filter(({ requestedBy }) => input.options.all || requestedBy === user)
      holding = requests.freezes.filter((freeze) => !lifted.includes(freeze))
      return lifted.length === 0 ? undefined : { holder, requests: { ...requests, freezes: holding } }
    })
    const lines = lifted.map((freeze) => `lifted: the freeze ${describeRequest(freeze)}`)
    if (holding.length > 0)
      throw new UserError(`runs are still frozen in ${cluster.context}`, {
        why: [...lines, ...holding.map((freeze) => `holds: the freeze ${describeRequest(freeze)}`)].join('; '),
        fix: 'ask whoever froze it, or add --all to lift every freeze',
      })
    await context.output.result({ context: cluster.context, lifted }, () => {
      for (const line of [...lines, `Runs are not frozen in ${cluster.context}.`]) context.output.line(line)
    })
  })

async function awaitEnd(
  context: CommandContext,
  cluster: UserCluster,
  holder: string,
  timeoutMs?: number,
): Promise<void> {
  const deadline = clock.monotonic() + (timeoutMs ?? Number.POSITIVE_INFINITY)
  while ((await liveProcess(context, cluster)) === holder)
    if (clock.monotonic() >= deadline)
      throw new UserError('the run is cancelled, but has not ended within --timeout', {
        fix: 'see its nodes in progress with `kobe node status`',
        exitCode: EXIT.timeout,
      })
}

export const cancelRun = (context: CommandContext, input: CommandInput): Promise<undefined> =>
  inCluster(context, input, async (cluster) => {
    const timeoutMs = durationOption(input, 'timeout')
    const live = await liveProcess(context, cluster)
    if (live === undefined)
      throw new UserError(`no run is working in ${cluster.context}`, {
        fix: 'to give up an unfinished run, use --abort; to keep runs from starting, use `kobe node freeze`',
        exitCode: EXIT.notFound,
      })
    const cancel = { ...(await newRequest(context, cluster)), holder: live }
    await updateLease(cluster.client, (holder, requests) =>
      holder === live ? { holder, requests: { ...requests, cancel } } : undefined,
    )
    const run = await acknowledgement(context, cluster, cancel)
    const waits = input.options.wait === true || timeoutMs !== undefined
    if (waits) await awaitEnd(context, cluster, live, timeoutMs)
    const ended = waits || run === undefined
    await context.output.result({ context: cluster.context, run, ended }, () =>
      context.output.line(
        `${run ?? 'The run'} ${ended ? 'has ended' : 'ends after the nodes in progress'}; \`kobe node status\` says what is left.`,
      ),
    )
  })
