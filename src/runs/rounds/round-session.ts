/** Connects to the clusters of a file, for a round and for the commands that look at one. */

import { formatTimestamp } from '../../api/timestamp.ts'
import { canonicalJson } from '../../base/canonical-json.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { isSameCommand } from '../../core/maintain/command/command-digest.ts'
import { type MaintainRequest, RunError } from '../../core/maintain/maintain-request.ts'
import { type Gate, gatedClusters, weakenings } from '../../core/maintain/rounds/gate.ts'
import type { ClusterName, Round } from '../../core/maintain/rounds/round.ts'
import { latestRound, type RoundMark, storedRound } from '../../core/maintain/rounds/round-mark.ts'
import { saltOf } from '../../core/maintain/start/prepare.ts'
import { sameStatus } from '../../core/status-equality.ts'
import { ifKubeError } from '../../kube/errors.ts'
import type { Caller, Outcome } from '../caller.ts'
import { digestOf, performRun } from '../run.ts'
import { ClusterWatch } from './cluster-watch.ts'
import type { Connection, RoundCaller, RoundRequest } from './round-caller.ts'
import { decisionsIn } from './round-judge.ts'
import { MAX_ANSWER_MS } from './watched-objects.ts'

/** The clusters of a round, and whoever has asked for it. */
export interface RoundSession {
  readonly asked: RoundRequest
  readonly caller: RoundCaller
  readonly watches: readonly ClusterWatch[]
  /** The connection whose clock times the round. */
  readonly first: Connection
}

export async function inRoundSession<T>(
  asked: RoundRequest,
  caller: RoundCaller,
  act: (session: RoundSession) => Promise<T>,
): Promise<T> {
  const closing = new AbortController()
  const contexts = asked.waves.flatMap((wave) => wave.contexts)
  const connections = (await Promise.all(contexts.map((context) => caller.connect(context)))).map((connection) => ({
    ...connection,
    caller: { ...connection.caller, cancel: AbortSignal.any([caller.cancel, closing.signal]) },
  }))
  const watches = connections.map((connection, at) => new ClusterWatch(contexts[at] ?? '', connection, asked.request))
  const [first] = connections
  if (first === undefined) throw new TypeError('a round needs a cluster')
  try {
    return await act({ asked, caller, watches, first })
  } finally {
    closing.abort()
    for (const connection of connections) connection.close()
    await Promise.all(watches.map(({ objects }) => objects.stopped()))
  }
}

/** Performs a run on a connection of its own. Returns the message of a request that has failed before the run has begun. */
export async function runIn(
  caller: RoundCaller,
  context: string,
  request: MaintainRequest,
  adapt: (own: Caller) => Partial<Caller>,
): Promise<Outcome | string> {
  const { cluster, clusterOptions, caller: own, close } = await caller.connect(context)
  const run = performRun({ ...request, clusterOptions }, cluster, {
    ...own,
    confirm: async () => undefined,
    ...adapt(own),
  })
  return await run.catch(ifKubeError((why) => why)).finally(close)
}

/** Waits for work in all clusters, but no longer than an answer may take. */
export async function inAll(
  { watches, first }: RoundSession,
  act: (watch: ClusterWatch, signal: AbortSignal) => Promise<unknown>,
): Promise<void> {
  const done = new AbortController()
  const signal = AbortSignal.any([done.signal, first.caller.cancel])
  await Promise.race([
    Promise.all(watches.map((watch) => act(watch, signal))),
    first.cluster.clock.after(MAX_ANSWER_MS, signal),
  ]).finally(() => done.abort())
}

export const refreshAll = (session: RoundSession): Promise<void> => inAll(session, (watch) => watch.refresh())

/** Returns the error for two contexts of one cluster, whose nodes would get the change as those of the earlier wave. */
export function sameClusterError(watches: readonly ClusterWatch[]): RunError | undefined {
  const same = [...Map.groupBy(watches, ({ id }) => id)].find(([id, all]) => id !== undefined && all.length > 1)?.[1]
  const contexts = same?.map(({ context }) => context).join(' and ')
  return (
    same &&
    new RunError('Invalid', `the contexts ${contexts} lead to the same cluster`, {
      fix: 'remove one of them from the file',
    })
  )
}

/** Waits for the first answer of every cluster, and throws if the file or the user's rights rule any work out. */
export async function reach(session: RoundSession): Promise<void> {
  await refreshAll(session)
  session.first.caller.cancel.throwIfAborted()
  const error = sameClusterError(session.watches) ?? session.watches.find(({ denial }) => denial)?.denial
  if (error) throw error
}

export const marksIn = ({ watches }: RoundSession): RoundMark[] => watches.flatMap(({ reading }) => reading?.mark ?? [])

/** Returns the round of the request's command as if it began now. */
export function roundOf(
  { asked: { request }, first }: RoundSession,
  { number, edition }: Pick<Round, 'number' | 'edition'>,
): Round {
  const digestIn = (own: number): string =>
    digestOf(request, first.caller, saltOf({ ...request.options, edition: own }, ''))
  const digest = digestIn(edition)
  return {
    number,
    edition,
    digest,
    baseDigest: edition === 0 ? digest : digestIn(0),
    roundStart: formatTimestamp(first.cluster.clock.now()),
    selection: canonicalJson(request.selection),
    isAppliedOnce: request.options.isAppliedOnce === true,
  }
}

/** Returns the rules of the file, as the next revision of those that the clusters have stored. */
export function gateOf({ asked: { waves, request }, watches }: RoundSession): Gate {
  const stored = decisionsIn(watches).gate
  // A cluster that does not answer now keeps the ID that it had.
  const idOf = ({ id, context }: ClusterWatch) => id ?? stored?.clusters.find((one) => one.context === context)?.id
  const names = watches.map((watch) => omitUndefined<ClusterName>({ context: watch.context, id: idOf(watch) }))
  const rules = { clusters: gatedClusters(waves, names), checks: request.checks.length }
  return stored && sameStatus(stored, { ...stored, ...rules })
    ? stored
    : { ...rules, revision: (stored?.revision ?? 0) + 1 }
}

export function weakeningsIn(session: RoundSession): string[] {
  const latest = latestRound(marksIn(session))
  const mayBeOpen = (latest !== undefined && !latest.ended) || session.watches.some(({ reading }) => !reading)
  return weakenings(decisionsIn(session.watches).gate, gateOf(session), mayBeOpen)
}

const withoutScripts = ({ scripts: _unread, ...request }: MaintainRequest): MaintainRequest => request

/**
 * Returns the latest round with the script that its clusters have stored, so that whoever looks at it or approves it needs
 * no script. If the file has other words by now, or a rejected script has returned, no cluster has reached the result.
 */
export function presentRound(session: RoundSession): Round {
  const { request } = session.asked
  const marks = marksIn(session)
  const own = roundOf(
    { ...session, asked: { ...session.asked, request: withoutScripts(request) } },
    latestRound(marks) ?? { number: 0, edition: 0 },
  )
  const isOfFile = (digest: string | undefined, ofFile: string): boolean =>
    request.command.length === 0 || isSameCommand(digest, ofFile)
  const stored = storedRound(marks, own.isAppliedOnce)
  const round = stored && isOfFile(stored.digest, own.digest) ? { ...own, ...stored, selection: own.selection } : own
  const { digest = round.baseDigest } = decisionsIn(session.watches).present ?? {}
  const hasReturned =
    digest !== round.baseDigest && isOfFile(digest, own.baseDigest) && !isSameCommand(digest, stored?.baseDigest)
  return hasReturned ? { ...own, digest, baseDigest: digest } : round
}

/** Waits until the nodes of each cluster that answers are listed. A list that fails is tried again meanwhile. */
export const awaitNodes = (session: RoundSession): Promise<void> =>
  inAll(session, async (watch, signal) => {
    while (!signal.aborted && !watch.state.silence && !watch.denial && watch.objects.nodes === undefined)
      await watch.cluster.clock.after(MAX_ANSWER_MS / 600, signal)
  })
