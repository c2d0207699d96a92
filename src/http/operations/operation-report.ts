/** Builds the API's report of an operation: who asked for which change, and what happened to each node at what time. */

import type { Static } from '@sinclair/typebox'
import { choice, flag, object, optional, text } from '../../api/field.ts'
import { formatTimestamp, parseTimestamp } from '../../api/timestamp.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { NODE_STEPS, type NodeOperation, type NodeStep } from '../../api/v1alpha1/node-operation.ts'
import { HoldSchema } from '../../api/v1alpha1/operation-result.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { plural } from '../../base/plural.ts'
import { describeRequest } from '../../core/timeline/changes.ts'
import {
  cutOff,
  EMPTY_TIMELINE,
  isFinalStep,
  MAX_VERDICTS,
  type Timeline,
  type Turn,
} from '../../core/timeline/timeline.ts'
import { array, count } from '../server/schema.ts'
import { OperationView } from './operation-schema.ts'
import { nodesOf, operationView } from './operation-view.ts'

const SPAN = {
  startMs: count('When it began, in milliseconds after `from`.'),
  durationMs: count('How long it lasted, or has lasted so far.'),
}

const TurnView = object('One time that a node was in progress.', {
  name: text('Name of the node.'),
  group: text('Name of its group.'),
  outcome: choice(
    ['Done', 'InProgress', 'Failed', 'Skipped', 'Unchanged', 'Unknown'],
    '`Unchanged`: it returned to service before its machine was touched. `Unknown`: its end was not recorded.',
  ),
  ...SPAN,
  steps: array(
    'In order. A step is listed again when it waits for something else.',
    object('One step.', {
      step: choice(NODE_STEPS, 'The step.'),
      ...SPAN,
      reason: optional(text('What it waited for, or why it failed.')),
    }),
  ),
})
type TurnView = Static<typeof TurnView>

export const OperationReport = object(
  'What an operation did, and when.',
  {
    operation: OperationView,
    request: text('What was asked for.'),
    changes: array('How the nodes differed from what was wanted; at most 20.', text('A group and one difference.')),
    from: text('When the timeline begins (RFC 3339).'),
    durationMs: SPAN.durationMs,
    openUntilMs: optional(
      count('If a gap outlasts the operation: when this report was made, in milliseconds after `from`.'),
    ),
    nodes: array('By their start. A node that was tried again is listed again.', TurnView),
    holds: array(
      'When the operation took no further node down.',
      object('One hold.', { kind: HoldSchema.properties.kind, cause: text('What it waited for.'), ...SPAN }),
    ),
    checks: optional(
      array(
        'The first verdict of each health check, and each change of it; at most the last 300.',
        object('One verdict.', {
          name: text('Name of the check.'),
          node: optional(text('The node, if the check judges each node on its own.')),
          startMs: SPAN.startMs,
          passed: flag('Whether the check passed from then on.'),
          message: optional(text('Why it failed.')),
        }),
      ),
    ),
    omissions: array('What the report lacks.', text('A sentence.')),
  },
  { title: 'OperationReport' },
)
export type OperationReport = Static<typeof OperationReport>

/** Builds an operation's report from its recorded timeline, or from its status if it has none. `now` is in epoch milliseconds. */
export function operationReport(
  operation: NodeOperation,
  recorded: Timeline | undefined,
  now: number,
  cluster?: ManagedCluster,
): OperationReport {
  const view = operationView(operation, now, cluster)
  const { changes, current, ended, holds, verdicts } = recorded ?? fromStatus(operation, now)
  const turns = [...ended, ...(view.ended ? current.map(cutOff) : current)].sort((a, b) => a.from - b.from)
  const from = Math.min(parseTimestamp(view.startedAt ?? view.createdAt) ?? now, turns[0]?.from ?? now)
  // The report ends with the last recorded entry if that is later than the operation's end, which is stored only in whole seconds.
  const end = [...turns, ...holds].reduce(
    (last, one) => Math.max(last, one.to ?? one.from),
    parseTimestamp(view.endedAt) ?? now,
  )
  const span = (start: number, to = end): Span => ({
    startMs: Math.max(0, Math.round(start - from)),
    durationMs: Math.max(0, Math.round(to - start)),
  })
  // After a successful Scale, every node is reported as done. The new machines of a scaling group have no names at
  // first, so the timeline cannot record which of them has finished.
  const isAllDone = view.type === 'Scale' && view.phase === 'Succeeded'
  const nodes = turns.map((turn) => turnView(isAllDone ? { ...turn, isDone: true } : turn, span))
  return {
    operation: view,
    request: describeRequest(operation.spec),
    changes: [...changes],
    from: new Date(from).toISOString(),
    durationMs: span(from).durationMs,
    ...(outlastsItsOperation(view) && { openUntilMs: span(from, Math.max(now, end)).durationMs }),
    nodes,
    holds: holds.map(({ kind, cause, from: start, to }) => ({ kind, cause, ...span(start, to) })),
    ...(verdicts && {
      checks: verdicts.map(({ check: name, node, at, failure: message }) =>
        omitUndefined({ name, node, startMs: span(at).startMs, passed: message === undefined, message }),
      ),
    }),
    omissions: omissionsOf(view, nodes, recorded),
  }
}

const outlastsItsOperation = ({ ended, gaps }: OperationView): boolean =>
  ended && gaps?.items?.some(({ ongoing }) => ongoing) === true

type Span = Pick<TurnView, 'startMs' | 'durationMs'>

/**
 * Builds a timeline from the status of an operation that has no recorded one, such as one that an earlier Kobe release
 * ran. The status has only the last step of each unfinished node.
 */
function fromStatus(operation: NodeOperation, now: number): Timeline {
  const { hold } = operation.status ?? {}
  return {
    ...EMPTY_TIMELINE,
    current: nodesOf(operation).map(({ name, group, step, since, message = '' }) => ({
      name,
      group,
      from: parseTimestamp(since) ?? now,
      steps: [[step, 0, message]],
    })),
    holds: hold ? [{ ...hold, from: parseTimestamp(hold.since) ?? now }] : [],
  }
}

function turnView(turn: Turn, span: (from: number, to?: number) => Span): TurnView {
  const { name, group, from, steps } = turn
  const last = steps.at(-1)
  // A failed or skipped node ends at its last step. `turn.to` would be too late, because such a node stays in the operation's status.
  const to = last && isFinalStep(last[0]) ? from + last[1] : turn.to
  return {
    name,
    group,
    outcome: outcomeOf(turn),
    ...span(from, to),
    steps: steps.map(([step, offset, reason], index) => {
      const next = steps[index + 1]
      return omitUndefined<TurnView['steps'][number]>({
        step,
        ...span(from + offset, next ? from + next[1] : to),
        reason: reason || undefined,
      })
    }),
  }
}

function outcomeOf({ steps, to, isCutOff, isDone }: Turn): TurnView['outcome'] {
  if (isDone) return 'Done'
  const decisive = steps.findLast(([step]) => isFinalStep(step) || step === 'Draining')?.[0]
  if (decisive === 'Failed' || decisive === 'Skipped') return decisive
  if (to === undefined) return 'InProgress'
  return isCutOff || steps.some(([step]) => !BEFORE_THE_CHANGE.has(step)) ? 'Unknown' : 'Unchanged'
}

const BEFORE_THE_CHANGE: ReadonlySet<NodeStep> = new Set([
  'Claimed',
  'Provisioning',
  'Marking',
  'Cordoning',
  'Draining',
  'Uncordoning',
])

function omissionsOf(
  { progress, gaps, ended }: OperationView,
  nodes: readonly TurnView[],
  recorded: Timeline | undefined,
): string[] {
  const missing = ended
    ? (progress?.done ?? 0) - nodes.filter(({ outcome }) => outcome === 'Done' || outcome === 'Unknown').length
    : 0
  return [
    missing > 0 && `The steps of ${plural(missing, 'finished node')} were not recorded.`,
    recorded?.isTrimmed && 'Only the longest waits are kept with their reasons.',
    recorded?.verdicts?.length === MAX_VERDICTS && `Only the last ${MAX_VERDICTS} verdicts of checks are kept.`,
    gaps === undefined && 'Gaps were not recorded.',
    gaps?.omitted && `${plural(gaps.omitted, 'shorter gap is', 'shorter gaps are')} not listed.`,
    ...(gaps?.stopped ?? []).map(
      ({ name, since }) =>
        `Somebody else stopped ${name} at ${inWholeSeconds(since)}, probably on purpose, so it has no gap.`,
    ),
    ...(gaps?.unwatched ?? []).map(
      ({ since, until }) =>
        `Kobe may have missed steps and gaps from ${inWholeSeconds(since)} to ${inWholeSeconds(until)}. The times of the nodes that were in progress then are not exact.`,
    ),
  ].filter((line) => typeof line === 'string')
}

/** Gaps are stored with milliseconds, which only clutter a sentence. */
const inWholeSeconds = (at: string): string => formatTimestamp(Date.parse(at))
