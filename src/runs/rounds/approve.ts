/** Performs `kobe node approve`, which lifts a rejection or opens a wave, and reads the evidence that `kobe node status --file` prints. */

import { formatTimestamp } from '../../api/timestamp.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { isSameCommand } from '../../core/maintain/command/command-digest.ts'
import { invalid, RunError, refusal } from '../../core/maintain/maintain-request.ts'
import { type Decisions, rejectionOf, rejectionsOf, type Signature } from '../../core/maintain/rounds/decisions.ts'
import { brokenNodes } from '../../core/maintain/rounds/judge-cluster.ts'
import { weakenedError } from '../../core/maintain/rounds/round-errors.ts'
import { hasReached, latestRound } from '../../core/maintain/rounds/round-mark.ts'
import { askUser } from '../require-rights.ts'
import type { Proposal, RoundOutcome, RoundStatus } from './round-caller.ts'
import { RoundJudge, wordingOf } from './round-judge.ts'
import {
  awaitNodes,
  gateOf,
  inAll,
  marksIn,
  presentRound,
  type RoundSession,
  reach,
  refreshAll,
  roundOf,
  weakeningsIn,
} from './round-session.ts'
import { readRows } from './round-status.ts'

/** Whoever has seen harm may delete the node before a round's process runs. A reader without the right to write stores nothing. */
async function keepHarm(session: RoundSession, judge: RoundJudge): Promise<void> {
  const { decisions, round } = judge
  await inAll(session, async (watch) => {
    const { trouble } = judge.judgementOf(watch)?.mark ?? {}
    if (trouble)
      await watch.update(({ mark }) =>
        mark && hasReached(mark, round) && (mark.trouble?.nodes.length ?? -1) < trouble.nodes.length
          ? { mark: { ...mark, trouble } }
          : undefined,
      )
    if (!watch.state.silence) await watch.keep(decisions)
  })
}

async function lookAt(session: RoundSession): Promise<{ judge: RoundJudge; status: RoundStatus }> {
  const judge = new RoundJudge(session.asked, session.watches, presentRound(session), 'Looks')
  await judge.judgeAll()
  const { round, decisions } = judge
  const marks = marksIn(session)
  const { number, ended } = latestRound(marks) ?? {}
  const roundStart = marks.some((mark) => hasReached(mark, round)) ? round.roundStart : undefined
  const status = {
    round: number,
    ended,
    roundStart,
    rejection: rejectionOf(decisions, round),
    rows: await readRows(session, judge),
  }
  await keepHarm(session, judge)
  return { judge, status }
}

export async function readStatus(
  session: RoundSession,
): Promise<RoundStatus & { readonly rejected: RunError | undefined }> {
  await refreshAll(session)
  const { judge, status } = await lookAt(session)
  return { ...status, rejected: judge.rejectedError() }
}

interface Draft extends Pick<Proposal, 'contexts' | 'setAside' | 'weakenings'> {
  signed(signature: Signature): Partial<Decisions>
}

function ofWave({ asked, watches }: RoundSession, judge: RoundJudge, { ended, roundStart }: RoundStatus): Draft {
  const wave = asked.waves.find(({ contexts }) => contexts.includes(asked.only ?? ''))
  if (!wave?.needsApproval)
    throw invalid(
      `the wave of ${asked.only} needs no approval`,
      'name a cluster of a wave with `approval: true`; to lift a rejection, remove --context',
    )
  const rejected = judge.rejectedError()
  if (rejected) throw new RunError('Refused', 'no wave can be approved while the command is rejected', rejected.advice)
  if (roundStart === undefined || ended)
    throw refusal(
      'no round of this command is waiting',
      'an approval holds only for a round that has begun',
      'start the round, and approve it then',
    )
  const { number, digest } = judge.round
  const clusters = watches.flatMap(({ context, id }) => (wave.contexts.includes(context) ? { context, id } : []))
  const after = judge.decisions.rejections.map(({ id }) => id)
  return {
    contexts: wave.contexts,
    setAside: [],
    signed: (signature) => ({
      approvals: [
        {
          id: `${digest} ${signature.time} ${asked.only}`,
          round: number,
          digest,
          roundStart,
          clusters,
          after,
          ...signature,
        },
      ],
    }),
  }
}

/** It also sets aside the nodes that an earlier command has broken, but that command stays rejected. */
function ofRejection({ asked, watches }: RoundSession, { decisions, round }: RoundJudge, { rows }: RoundStatus): Draft {
  const lifted = rejectionsOf(decisions, round)
  const brokenBy = (rejections: Decisions['rejections']): string[] =>
    watches.flatMap(({ context, objects }) =>
      brokenNodes(rejections, objects.nodes ?? []).map(({ metadata }) => `${context}/${metadata.name}`),
    )
  const released = decisions.rejections.filter(
    (one) => lifted.includes(one) || (!one.released && brokenBy([one]).length > 0),
  )
  if (released.length === 0) {
    const waiting = rows.find(({ approval }) => approval === 'Missing')
    const fix = waiting
      ? `to open its wave, run \`${wordingOf(asked).approveLine} --context ${waiting.context}\``
      : 'nothing needs an approval'
    throw refusal('the command is not rejected', waiting && `${waiting.context} needs an approval`, fix)
  }
  return {
    contexts: [],
    setAside: brokenBy(released),
    signed: (signature) => ({
      rejections: released.map((one) => ({
        ...one,
        released: signature,
        ...(lifted.includes(one) && { lifted: signature }),
      })),
    }),
  }
}

/** The history names the person as that of an approval for no cluster. */
function ofGate(session: RoundSession, { round }: RoundJudge): Draft {
  const weakenings = weakeningsIn(session)
  if (session.asked.only !== undefined) throw weakenedError(weakenings, wordingOf(session.asked))
  const { number, digest, roundStart } = round
  const approval = { round: number, digest, roundStart, clusters: [], after: [], accepts: weakenings.join('; ') }
  return {
    contexts: [],
    setAside: [],
    weakenings,
    signed: (signature) => ({
      gate: gateOf(session),
      approvals: [{ id: `${digest} ${signature.time}`, ...approval, ...signature }],
    }),
  }
}

/** Whoever has the script has probably reviewed that one, and must not approve another. */
function requireSameScript(session: RoundSession, { round }: RoundJudge): void {
  const [file] = session.asked.request.scripts?.files ?? []
  if (file !== undefined && !isSameCommand(roundOf(session, round).digest, round.digest))
    throw refusal(
      `the round has another script than your ${file}`,
      'an approval would let that other script through',
      'get the script with which the round has begun, or start the round with yours',
    )
}

export async function approve(session: RoundSession): Promise<RoundOutcome> {
  const { asked, caller, watches, first } = session
  await reach(session)
  await awaitNodes(session)
  const { judge, status } = await lookAt(session)
  const answering = watches.find(({ state }) => !state.silence)
  const lost = new RunError('Lost', 'no cluster of the file has stored the approval', {
    fix: 'check the connection, and repeat the command',
  })
  if (answering === undefined) throw lost
  const ofCommand = asked.only === undefined ? ofRejection : ofWave
  const { signed, ...draft } = (weakeningsIn(session).length > 0 ? ofGate : ofCommand)(session, judge, status)
  if (draft.contexts.length > 0) requireSameScript(session, judge)
  const approved = { ...status, ...draft }
  await caller.confirm(approved)
  const user = await askUser(answering.cluster, first.caller.cancel)
  const signature = omitUndefined<Signature>({
    user,
    reason: asked.request.options.reason,
    time: formatTimestamp(answering.cluster.clock.now()),
  })
  const kept = await new RoundJudge(asked, watches, judge.round, 'Stores').decide(signed(signature))
  if (kept.length === 0) throw lost
  for (const { context } of watches.filter((watch) => !kept.includes(watch)))
    caller.say('Warning', `warning: ${context} does not answer, and learns of the approval from the other clusters`)
  return { round: status.round, rows: status.rows, approved }
}
