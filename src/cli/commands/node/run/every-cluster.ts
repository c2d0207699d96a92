/** Implements `--file` of `kobe node status`, `history`, `freeze`, `unfreeze` and `cancel`, which then act on all clusters of the file. */

import { errorMessage } from '../../../../base/error-message.ts'
import { plural } from '../../../../base/plural.ts'
import { asTyped } from '../../../../base/shell-quoted.ts'
import { someOf } from '../../../../base/some-of.ts'
import { randomHex } from '../../../../operator/random-hex.ts'
import { askUser } from '../../../../runs/require-rights.ts'
import { readStatus } from '../../../../runs/rounds/approve.ts'
import { updateMark } from '../../../../runs/rounds/mark-store.ts'
import type { ClusterRow } from '../../../../runs/rounds/round-caller.ts'
import { inRoundSession } from '../../../../runs/rounds/round-session.ts'
import { type CommandContext, type CommandInput, stringOption } from '../../../define-command.ts'
import { EXIT, UserError } from '../../../user-error.ts'
import { changeOption } from '../kubeconfig-options.ts'
import { type ChangeFile, readChangeFile } from '../maintain/change-file.ts'
import { askedOf, callerOf, lineToLookAt } from '../maintain/round-line.ts'
import { printStatus } from '../maintain/show-round.ts'
import { CHOOSE_GROUP, showChange } from './change-status.ts'
import { contextFor } from './cluster-output.ts'
import { showHistory } from './run-history.ts'
import { cancelRun, freezeRun, inCluster, unfreezeRun } from './steer-run.ts'

const inContext = (input: CommandInput, context: string): CommandInput => ({
  ...input,
  options: { ...input.options, context },
})

const contextsIn = ({ waves = [], input }: ChangeFile): string[] =>
  waves.flatMap(({ contexts }) => contexts).filter((name) => name === (input.options.context ?? name))

type Act = (context: CommandContext, input: CommandInput, change: string) => Promise<unknown>

/** Acts on all clusters at once, so that one which does not answer keeps no other from being frozen. */
async function onEveryCluster(context: CommandContext, flags: CommandInput, act: Act): Promise<undefined> {
  const file = await readChangeFile(context, flags)
  const change = file.parse(() => changeOption(file.input)) ?? ''
  // The file's other options are those of a run. Its reason, for one, is not that of a freeze.
  const { kubeconfig, context: named } = file.input.options
  const input = {
    ...flags,
    options: { ...flags.options, ...(kubeconfig && { kubeconfig }), ...(named && { context: named }) },
  }
  if (file.waves === undefined) return await act(context, input, change).then(() => undefined)
  const clusters: Record<string, object> = {}
  const failures: UserError[] = []
  async function actOn(name: string): Promise<void> {
    const own = contextFor(context, name, (value) => Object.assign(clusters, { [name]: value }))
    await act(own, inContext(input, name), change).catch((error: unknown) => {
      if (!(error instanceof UserError)) throw error
      const why = [error.message, error.why ?? []].flat().join(': ')
      failures.push(new UserError(`${name}: ${why}`, { fix: error.fix, exitCode: error.exitCode }))
      Object.assign(clusters, { [name]: { error: why } })
    })
  }
  await Promise.all(contextsIn(file).map(actOn))
  await context.output.result(
    { change, clusters: contextsIn(file).map((name) => ({ context: name, ...clusters[name] })) },
    () => undefined,
  )
  const [first] = failures
  if (first === undefined) return undefined
  throw new UserError(`the command has failed in ${plural(failures.length, 'cluster')}`, {
    why: failures.map(errorMessage).join('; '),
    fix: first.fix,
    exitCode: first.exitCode,
  })
}

export function freezeFile(context: CommandContext, flags: CommandInput): Promise<undefined> {
  // One ID in all clusters lets `unfreeze --file --id` lift this freeze everywhere.
  const id = randomHex(8)
  return onEveryCluster(context, flags, (own, input, change) =>
    freezeRun(own, input, { id, change: change.toLowerCase() }),
  )
}

export const unfreezeFile = (context: CommandContext, flags: CommandInput): Promise<undefined> =>
  onEveryCluster(context, flags, (own, input, change) => unfreezeRun(own, input, change.toLowerCase()))

export const historyOfFile = (context: CommandContext, flags: CommandInput): Promise<undefined> =>
  onEveryCluster(context, flags, (own, input, change) =>
    showHistory(own, { ...input, options: { ...input.options, change } }),
  )

/** A round that waits holds no lock, so it is told through the marks, which it reads before it starts any run. */
export const cancelFile = (context: CommandContext, flags: CommandInput): Promise<undefined> =>
  onEveryCluster(context, flags, async (own, input, change) => {
    await inCluster(own, input, async (cluster) => {
      const cancel = { id: randomHex(8), requestedBy: await askUser(cluster, own.signal) }
      await updateMark(cluster, change, (mark) => (mark && !mark.ended ? { ...mark, cancel } : undefined))
    })
    await cancelRun(own, input).catch(async (error: unknown) => {
      if (!(error instanceof UserError) || error.exitCode !== EXIT.notFound) throw error
      await own.output.result({ ended: true }, () =>
        own.output.line('No run is working here. A process that is waiting for this round ends.'),
      )
    })
  })

/** Says what a cluster lacks. A node that has had an earlier round, or is young, still lacks the change if this round has failed on it. */
function lackIn({ nodes, state, left, why }: ClusterRow): string | undefined {
  if (state === 'Unhealthy') return why
  if (nodes.length === 0) return 'no node is selected'
  const overdue = nodes.filter(
    (node) => node.state === 'Overdue' || (node.state === 'Excused' && left.some((one) => one.node === node.name)),
  )
  if (overdue.length > 0) return someOf(overdue.map(({ name }) => name))
  return state === 'Failed' ? 'its run has failed' : undefined
}

export async function statusOfFile(context: CommandContext, flags: CommandInput): Promise<undefined> {
  const file = await readChangeFile(context, flags)
  const { input, waves } = file
  const line = lineToLookAt(context, flags, file)
  const change = stringOption(input, 'change') ?? ''
  if (waves === undefined) return await showChange(context, input, change)
  const {
    rejected,
    rows: all,
    ...status
  } = await inRoundSession(askedOf(line, waves, flags), callerOf(line, waves), readStatus)
  context.signal.throwIfAborted()
  const rows = all.filter((row) => contextsIn(file).includes(row.context))
  await context.output.result({ change, ...status, clusters: rows }, () =>
    printStatus(context, line.request, { ...status, rows }),
  )
  if (flags.options.failOnOverdue && rejected)
    throw new UserError(rejected.message, { ...rejected.advice, exitCode: EXIT.faulty })
  requireAnswers(rows)
  if (flags.options.failOnOverdue) requireChange(change, rows)
}

function requireAnswers(rows: readonly ClusterRow[]): void {
  const silent = rows.filter(({ state }) => state === 'Unreachable' || state === 'Unauthorized')
  const first = silent.find(({ state }) => state === 'Unauthorized') ?? silent[0]
  if (first === undefined) return
  const isLoggedOut = first.state === 'Unauthorized'
  throw new UserError(`cannot read ${silent.map(({ context }) => context).join(', ')}`, {
    why: first.why,
    fix: `${isLoggedOut ? 'check the login' : 'check the connection'} with \`kubectl --context ${asTyped(first.context)} get nodes\``,
    exitCode: isLoggedOut ? EXIT.auth : EXIT.unavailable,
  })
}

function requireChange(change: string, rows: readonly ClusterRow[]): void {
  const overdue = rows.flatMap((row) => [lackIn(row) ?? []].flat().map((lack) => `${row.context}: ${lack}`))
  if (overdue.length === 0) return
  const first = rows.find((row) => lackIn(row) !== undefined)
  const explain = `\`kobe node status --context ${asTyped(first?.context ?? '')} --change ${change}\` says why`
  const isUnhealthy = rows.some(({ state }) => state === 'Unhealthy')
  throw new UserError(isUnhealthy ? `a cluster is not healthy after ${change}` : `nodes lack ${change}`, {
    why: overdue.join('; '),
    fix: rows.some(({ controlNodes }) => controlNodes.length > 0) ? `${explain}; ${CHOOSE_GROUP}` : explain,
    exitCode: EXIT.faulty,
  })
}
