/**
 * Runs two checks for each node before any is drained: the `--only-if` command, which says whether the node needs work,
 * and `ansible-playbook --list-hosts`, which says whether the playbook reaches it.
 */

import type { Node } from '../api/builtin/node.ts'
import { isControlNode } from '../api/node-facts.ts'
import { plural } from '../base/plural.ts'
import { describeEnding } from '../core/maintain/command/checks.ts'
import type { CommandValues } from '../core/maintain/command/targets.ts'
import { valuesOf } from '../core/maintain/command/targets.ts'
import { askTimeoutMs, quotingRefusal, type RunError } from '../core/maintain/maintain-request.ts'
import type { CommandOutcome } from '../core/maintain/record/record.ts'
import { playbookLimit, reachesNode } from '../core/maintain/start/playbook.ts'
import { roomForFailures } from '../core/maintain/turns/failures.ts'
import { mapConcurrently } from '../kube/map-concurrently.ts'
import type { Captured } from './caller.ts'
import type { Answers } from './choose-nodes.ts'
import type { RunStore } from './run-store.ts'
import { roundStartOf, type Session } from './session.ts'

type AskingSession = Session & { readonly store: RunStore }

const AT_A_TIME = 4

interface Answer {
  readonly values: CommandValues
  readonly outcome: CommandOutcome
  /** Whether the answer refuses the run. */
  readonly isRefusal: boolean
  /** The last line of stderr that is not empty. */
  readonly lastLine: string
}

/**
 * Runs `command` for each node, a few at a time, and returns the results. Once `refuses` is true for more results
 * than `tolerated`, no further node is started, because each one could take the whole timeout.
 */
async function askEach(
  { caller, request, store }: AskingSession,
  { command, tolerated = 0 }: { command: readonly string[]; tolerated?: number },
  nodes: readonly Node[],
  refuses: (captured: Captured, values: CommandValues) => boolean,
): Promise<Answer[]> {
  const task = {
    command,
    timeoutMs: askTimeoutMs(store.record.options),
    signal: caller.cancel,
    roundStart: roundStartOf(request),
  }
  let refusals = 0
  const all = nodes.map((node) => valuesOf(node, request.verb === 'retire'))
  const answers = await mapConcurrently(all, AT_A_TIME, async (values): Promise<Answer[]> => {
    if (refusals > tolerated || caller.cancel.aborted) return []
    const captured = await caller.capture({ ...task, values })
    const isRefusal = refuses(captured, values)
    if (isRefusal) refusals += 1
    return [{ values, outcome: captured.outcome, isRefusal, lastLine: captured.line }]
  })
  caller.cancel.throwIfAborted()
  return answers.flat()
}

function describeAnswer({ values, outcome, lastLine }: Answer): string {
  const what = outcome === 0 ? 'it lists no play for this node' : describeEnding(outcome)
  return `${values.node}: ${what}${lastLine && ` (${lastLine})`}`
}

/** Returns the nodes of these answers for a `--skip`, unless one is a control node. */
function toSkip(nodes: readonly Node[], answers: readonly Answer[]): RunError['advice']['skip'] {
  const names = answers.map(({ values }) => values.node)
  const hasControlNode = nodes.some((node) => isControlNode(node) && names.includes(node.metadata.name))
  return hasControlNode ? undefined : { nodes: names, resumes: false }
}

/** Python, Node.js and many other programs also exit with 1 when they crash, but then they print why. */
const givesNoAnswer = ({ outcome, line }: Captured): boolean => outcome !== 0 && (outcome !== 1 || line !== '')

const HOW_TO_ANSWER =
  'make it exit with 0 for a node that needs work, and with 1 and nothing on stderr for one that does not'
const SILENCE_SSH = 'if that text is a login banner or a warning of ssh, add `-o LogLevel=ERROR` to ssh'

/**
 * Runs the `--only-if` command for each node. Exit code 1 without output on stderr means that the node needs no work.
 * @throws RunError if the command gives no answer, unless `--max-failed` allows that.
 */
export async function askOnlyIf(
  session: AskingSession,
  onlyIf: readonly string[],
  nodes: readonly Node[],
): Promise<Answers> {
  const { record } = session.store
  session.caller.say('Step', `running --only-if for ${plural(nodes.length, 'node')}`)
  const tolerated = roomForFailures(record, nodes)
  const answers = await askEach(session, { command: onlyIf, tolerated }, nodes, givesNoAnswer)
  const refusals = answers.filter(({ isRefusal }) => isRefusal)
  const skip = toSkip(nodes, refusals)
  // A check that has answered for no node is broken, and skipping them all would succeed without any patch.
  const isBroken = refusals.length === answers.length
  if (refusals.length > (skip === undefined ? 0 : tolerated))
    throw quotingRefusal(
      'the run is refused, because --only-if gave no answer',
      refusals.map(describeAnswer).join('; '),
      [HOW_TO_ANSWER, refusals.some(({ outcome }) => outcome === 1) ? SILENCE_SSH : [], 'nothing was changed']
        .flat()
        .join('; '),
      isBroken ? undefined : skip,
    )
  return {
    unneeded: answers
      .filter(({ outcome, isRefusal }) => outcome === 1 && !isRefusal)
      .map(({ values }) => ({ node: values.node, why: '--only-if exited with 1' })),
    // The command's output is left out, because this text is stored in the cluster.
    unanswered: refusals.map(({ values, outcome }) => ({
      node: values.node,
      why: `--only-if gave no answer: ${describeEnding(outcome)}${outcome === 1 ? ', and printed an error' : ''}`,
    })),
  }
}

/**
 * Checks that an `ansible-playbook` command has a play for each of the nodes. Other commands are not checked.
 * @throws RunError if the playbook would skip one of the nodes.
 */
export async function requirePlaysFor(session: AskingSession, nodes: readonly Node[]): Promise<void> {
  const { command, checksHosts } = session.request
  const limit = playbookLimit(command)
  if (limit === undefined || !checksHosts || nodes.length === 0) return
  session.caller.say('Step', `checking that the playbook reaches ${plural(nodes.length, 'node')}`)
  const answers = await askEach(
    session,
    { command: command.toSpliced(1, 0, '--list-hosts') },
    nodes,
    ({ outcome, stdout }, values) => outcome !== 0 || !reachesNode(limit, values, stdout),
  )
  const missed = answers.filter(({ isRefusal }) => isRefusal)
  const skip = toSkip(nodes, missed)
  if (missed.length > 0)
    throw quotingRefusal(
      'the run is refused, because `ansible-playbook --list-hosts` does not show that a play reaches every node',
      missed.map(describeAnswer).join('; '),
      `check the inventory (-i) and the \`hosts\` of the plays, or add --skip-host-check if the playbook adds its hosts as it runs; nothing was changed`,
      missed.length === answers.length ? undefined : skip,
    )
}
