/** Implements `--abort` of `kobe node maintain` and `kobe node retire`, which gives up an unfinished run. */

import type { Node } from '../api/builtin/node.ts'
import { deletePlaceholders } from '../controllers/node-operation/placeholders.ts'
import { nodesWithSameCommand } from '../core/maintain/command/changed-command.ts'
import { type Account, accountOf, describeAccount } from '../core/maintain/end/account.ts'
import { abortedEnding } from '../core/maintain/end/ending.ts'
import type { RunEnd } from '../core/maintain/end/plan-run-end.ts'
import { unreleasedError } from '../core/maintain/end/run-error.ts'
import { invalid } from '../core/maintain/maintain-request.ts'
import { planReceipts } from '../core/maintain/receipts/receipts.ts'
import { withPart } from '../core/maintain/record/parts.ts'
import { isFinished, type RunRecord, roomOf, unfinishedCommands } from '../core/maintain/record/record.ts'
import { withoutTimesAhead } from '../core/maintain/record/stored-times.ts'
import { nodesToGiveBack } from '../core/maintain/retire/retirement-checks.ts'
import { describeOutcome, mayStillRun, withFinishedNodes } from '../core/maintain/turns/command-stage.ts'
import { describeDownAgain, nodesDownAgain, suspectsOfRun } from '../core/maintain/turns/node-changes.ts'
import { watchedBy } from '../core/maintain/turns/unsettled-change.ts'
import { sameStatus } from '../core/status-equality.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { leaderClient } from '../kube/election/leader-client.ts'
import type { Conclusion, Leftovers } from './caller.ts'
import { cordonedNodes } from './cordoned-nodes.ts'
import { removeHandOver } from './hand-over.ts'
import { keepHistory } from './history-store.ts'
import { findBrokenNodes, hasTraces, leaveReceipts, listNodes, releaseNodes, suspectNodes } from './node-marks.ts'
import { newPart } from './require-rights.ts'
import { removeRecord, type StoredRun } from './run-store.ts'
import { type Session, withRetries } from './session.ts'

function leftoversOf(
  { request }: Session,
  record: RunRecord | undefined,
  nodes: readonly Node[],
  broken: readonly string[],
): Leftovers {
  const { operation, damage = [] } = record?.cluster ?? {}
  const isUnsettled = operation?.failingSince !== undefined || operation?.workloads?.some(({ recovered }) => !recovered)
  const ofPods = {
    damage: damage.map(({ name }) => name),
    ...(isUnsettled && { unsettled: record?.operation?.message ?? 'unknown' }),
  }
  if (request.verb === 'retire')
    return { ...ofPods, unverified: [], ...nodesToGiveBack(request.selection.selector, record, nodes) }
  const suspects = [...suspectsOfRun(nodes), ...broken]
  const unverified = (record ? watchedBy(record) : [])
    .filter(({ name, verified }) => !verified && isFinished(record?.commands.get(name)) && !suspects.includes(name))
    .map(({ name }) => name)
  const down = record ? nodesDownAgain(record, nodes) : []
  const sameChange = record ? nodesWithSameCommand(record, [...suspects, ...down]) : []
  const lists = Object.entries({ broken, down, sameChange }).filter(([, names]) => names.length > 0)
  return { ...ofPods, unverified, ...Object.fromEntries(lists) }
}

function warningsOf({
  damage,
  unsettled,
  unverified,
  broken = [],
  down = [],
  sameChange = [],
  commanded = [],
}: Leftovers): string[] {
  return [
    damage.length > 0 &&
      `When the run stopped, these had not recovered: ${damage.join(', ')}. Check them, because no run waits for them after an abort.`,
    unsettled !== undefined &&
      `The run was interrupted before its moved pods were known to run. Check them, because no run waits for them after an abort. Its last state was: ${unsettled}`,
    unverified.length > 0 &&
      `When the run stopped, the change of ${unverified.join(', ')} was not verified. Check that, because an abort returns uncordoned nodes to the load balancers.`,
    broken.length > 0 &&
      `The command has left a new taint, fewer resources or failing pods on ${broken.join(', ')}. An abort cordons such nodes as suspect.`,
    down.length > 0 && `${describeDownAgain(down)}.`,
    sameChange.length > 0 &&
      `The command that has probably broken a node has also run on ${sameChange.join(', ')}. Repair those too, because no run remembers them after an abort.`,
    commanded.length > 0 &&
      `A command has started for ${commanded.join(', ')}. If it has terminated a machine, delete that Node, because an abort uncordons it too.`,
  ].filter((warning) => warning !== false)
}

const RECORD_IS_LOST =
  'The run has no record, so Kobe cannot tell what has become of the nodes whose turn it was. Their command may still be running, or may have broken them. Check the nodes that are cordoned, and any that were deleted since.'

/**
 * For a retirement, returns a warning for each node whose command did not finish. If the Node is already deleted, the
 * run's record is the only sign that its machine may still exist.
 */
const unfinishedMachines = (record: RunRecord | undefined): string[] =>
  (record?.options.retirement?.hasCommand ? unfinishedCommands(record) : []).map(
    ([name, command]) =>
      `${name}: ${describeOutcome(command)}. Check its machine${mayStillRun(command) ? ', because the command may still be running' : ''}.`,
  )

/**
 * Throws if `--abort` comes with selectors that differ from those of the unfinished run, so that an abort that is meant
 * for other nodes does not end that run.
 */
function refuseOtherSelectors({ request }: Session, record: RunRecord | undefined): void {
  if (record !== undefined && request.hasSelectors && !sameStatus(request.selection, record.selection))
    throw invalid('the unfinished run has other selectors', 'finish that run first, or give it up with --abort alone')
}

async function leaveAccount(
  client: KubeClient,
  record: RunRecord,
  { broken }: Leftovers,
  now: number,
): Promise<Account> {
  if (broken) await suspectNodes(client, record, broken, now)
  const nodes = await listNodes(client)
  const account = accountOf(record, { nodes, now })
  await leaveReceipts(client, planReceipts(record, account.nodes, nodes, now))
  return account
}

/** A run that waits for another change has released its nodes already, and their marks are now those of that change. */
async function removeRun(
  session: Session,
  client: KubeClient,
  stored: StoredRun | undefined,
  { record, givesBack }: Pick<RunEnd, 'record' | 'givesBack'>,
): Promise<void> {
  const now = session.cluster.clock.now()
  if (!stored?.isWaiting) {
    const unreleased = await releaseNodes(client, await listNodes(client), {
      record,
      isFinal: true,
      givesBack,
      now,
      change: session.request.options.change,
    })
    if (unreleased.length > 0) throw unreleasedError({ ...session, unreleased })
    const room = record && roomOf(record.options)
    if (room !== undefined) await deletePlaceholders(client, room)
  }
  if (stored !== undefined) await removeRecord(client, record?.id, session.lock.identity)
}

/** Returns what the receivers are told. The history is written once, outside of the retries. */
async function giveUp(
  session: Session,
  client: KubeClient,
  stored: StoredRun | undefined,
  { record, givesBack, leftovers }: Pick<RunEnd, 'record' | 'givesBack'> & { readonly leftovers: Leftovers },
): Promise<string> {
  await session.caller.confirm({ givenBack: leftovers.givenBack ?? [] })
  const [part, now] = [await newPart(session), session.cluster.clock.now()]
  const account = record && (await withRetries(session, () => leaveAccount(client, record, leftovers, now)))
  if (record && account && !session.request.keepsVerdict)
    await keepHistory(session, withPart(record, part), account, 'Aborted')
  await withRetries(session, () => removeRun(session, client, stored, { record, givesBack }))
  return [`${part.user} has aborted it`, account && describeAccount(account)].filter(Boolean).join('. ')
}

const warningsOfAbort = (leftovers: Leftovers, record: RunEnd['record'], hasRun: boolean): string[] => [
  ...warningsOf(leftovers),
  ...unfinishedMachines(record),
  ...(hasRun && !record ? [RECORD_IS_LOST] : []),
]

export async function abortRun(session: Session, stored: StoredRun | undefined): Promise<Conclusion> {
  const { caller, request, cluster, lock } = session
  const client = leaderClient(cluster.client, () => !lock.isHeld)
  const nodes = await listNodes(client)
  const now = cluster.clock.now()
  const record = stored?.record && withFinishedNodes(withoutTimesAhead(stored.record, now), nodes)
  refuseOtherSelectors(session, record)
  const leftovers = leftoversOf(session, record, nodes, await findBrokenNodes(client, record, nodes, now))
  const givesBack = leftovers.givenBack && new Set(leftovers.givenBack)
  const hasRun = stored !== undefined || nodes.some(hasTraces)
  const aborted = (hasRun || Boolean(givesBack?.size)) && !request.isDryRun
  for (const warning of warningsOfAbort(leftovers, record, hasRun)) caller.say('Info', warning)
  const message = aborted ? await giveUp(session, client, stored, { record, givesBack, leftovers }) : ''
  await removeHandOver(session, nodes)
  const left = leftovers.broken ? await listNodes(client) : nodes
  const cordoned = cordonedNodes(left, record, request).filter(({ node }) => !givesBack?.has(node))
  const abort = { aborted, hasRun, cordoned, suspects: suspectsOfRun(left), leftovers }
  return { ...abortedEnding(message), ...(record && { record }), abort }
}
