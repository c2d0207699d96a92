/**
 * Shows the timeline of a node operation. Each node has a row of its steps. Above them are the times when the operation
 * was on hold, and below them the gaps, in which a workload was unavailable.
 */

import type { ComponentChildren } from 'preact'
import { withoutCodes } from '../../api/causes.ts'
import { plural } from '../../base/plural.ts'
import {
  gapsOf,
  type OperationReport,
  requesterOf,
  type Span,
  spanLength,
  waitsOf,
} from '../../wording/describe-report.ts'
import { STAGES } from '../../wording/node-steps.ts'
import { type Item, type Overview, useOverview, usePolled } from '../live.ts'
import { Badge, wordsOf } from '../parts/badge.tsx'
import { Legend, TimeAxis } from '../parts/chart.tsx'
import { Card, Filter, List, Loading, Notice, Remarks, View } from '../parts/layout.tsx'
import { Sentence } from '../parts/prose.tsx'
import { filtered } from '../route.ts'
import { call } from '../session.ts'
import { momentOf, withLocalTimes } from '../time.ts'
import { FreezeAction } from './freeze.tsx'
import { CancelAction, kindOfOperation, stateOfOperation } from './operation.tsx'
import { hasOutage } from './outages.tsx'

type Turn = OperationReport['nodes'][number]

const TONES: Readonly<Record<string, string>> = {
  Prepare: 'idle',
  Drain: 'held',
  Change: 'busy',
  Verify: 'good',
  'Held or left out': 'warn',
  'Failure or gap': 'bad',
}
const STEP_TONES = new Map(
  Object.entries(STAGES).flatMap(([stage, steps]) => steps.map((step) => [step, TONES[stage]])),
)
const toneOf = ({ step }: Turn['steps'][number]): string =>
  STEP_TONES.get(step) ?? (step === 'Skipped' ? 'warn' : 'bad')

/** The most nodes that each get a row. More are drawn as one chart, followed by rows for the unfinished and slowest nodes. */
const MAX_ROWS = 30

export function Report({ name }: { name: string }) {
  const { clusters, operations } = useOverview({ collections: 'clusters,operations' })
  const live = operations?.find((one) => one.name === name)
  const { answer: report, problem } = usePolled(
    () => call('getOperationReport', { params: { name } }),
    ({ operation, nodes, openUntilMs }) =>
      operation.ended && openUntilMs === undefined ? undefined : Math.max(2_000, nodes.length * 20),
    // The end of an outage that has outlasted its operation is shown without waiting for the next poll.
    `${live?.ended && hasOutage(live)}`,
  )
  const trouble = problem && <Notice tone="warn">{problem}</Notice>
  if (report === undefined) return <View title={name}>{trouble || <Loading what="the operation" />}</View>
  const { cluster, message, remedy, cancelReason } = report.operation
  const about = (
    <>
      {name} · <a href={`#/clusters/${cluster}`}>{cluster}</a> · began {momentOf(report.from)} · {spanLength(report)}
    </>
  )
  return (
    <View
      title={`${kindOfOperation(report.operation)} of ${cluster}`}
      badges={<Badge state={stateOfOperation(report.operation)} />}
      about={about}
      tools={live?.ended === false && <Controls operation={live} clusters={clusters} />}
    >
      {trouble}
      <Card title={report.request} about={`Requested by ${requesterOf(report)}`}>
        <div>
          {[
            ...report.changes,
            message && withoutCodes(message),
            remedy ? `Next: ${remedy}` : undefined,
            cancelReason && `Cancellation: ${cancelReason}`,
          ].map(
            (line) =>
              line && (
                <p key={line}>
                  <Sentence text={line} />
                </p>
              ),
          )}
        </div>
        <Remarks lines={report.omissions} />
      </Card>
      <Chart report={report} />
      <Waits report={report} />
      <Checks report={report} />
    </View>
  )
}

function Controls({ operation, clusters }: { operation: Item<'operations'>; clusters: Overview['clusters'] }) {
  const cluster = clusters?.find((one) => one.name === operation.cluster)
  if (cluster === undefined) return null
  return (
    <>
      <FreezeAction cluster={cluster} />
      <CancelAction operation={operation} />
    </>
  )
}

/** Keys list items by their index. Names would not be unique, because a node or a workload can appear several times. */
const numbered = <T,>(items: readonly T[]) => items.map((item, index) => ({ name: `${index}`, item }))

function Chart({ report }: { report: OperationReport }) {
  const { holds, durationMs } = report
  const nodes = filtered(report.nodes, ({ name, group, outcome }) => [name, group, outcome])
  const isDense = nodes.length > MAX_ROWS
  const rows = isDense
    ? nodes.toSorted(
        (a, b) => Number(a.outcome === 'Done') - Number(b.outcome === 'Done') || b.durationMs - a.durationMs,
      )
    : nodes
  const gaps = gapsOf(report)
  const percent = (ms: number): string => `${(100 * ms) / Math.max(1, durationMs)}%`
  const bar = (span: Span, tone: string, what: string, why?: string) => {
    const title = `${what} for ${spanLength(span)}${why ? `: ${withLocalTimes(why)}` : ''}`
    return (
      <span
        role="img"
        class={tone}
        title={title}
        style={{ '--start': percent(span.startMs), width: percent(span.durationMs) }}
      />
    )
  }
  return (
    <Card title="Timeline" tools={<Filter of="nodes" />}>
      <Legend tones={TONES} />
      <div class="gantt">
        <div class="track-row">
          <TimeAxis from={report.from} durationMs={durationMs} />
        </div>
        {holds.length > 0 && (
          <Row name="Held" note={spanLength({ durationMs: holds.reduce((sum, hold) => sum + hold.durationMs, 0) })}>
            {holds.map((hold) => bar(hold, 'warn', hold.kind, hold.cause))}
          </Row>
        )}
        {isDense && (
          <Row name={plural(nodes.length, 'node')} note="">
            <AllNodes nodes={nodes} durationMs={durationMs} />
          </Row>
        )}
        {isDense && <h3>Unfinished and slowest nodes</h3>}
        {nodes.length === 0 && <p class="muted">There are no nodes to show.</p>}
        <List key={isDense} class="turns" items={numbered(rows)} first={isDense ? 8 : MAX_ROWS}>
          {({ item: node }) => (
            <Row
              name={node.name}
              note={/^(Done|InProgress)$/.test(node.outcome) ? spanLength(node) : wordsOf(node.outcome)}
            >
              {node.steps.map((step) => bar(step, toneOf(step), wordsOf(step.step), step.reason))}
            </Row>
          )}
        </List>
        <h3>Gaps</h3>
        {gaps.length === 0 && <p class="muted">None recorded.</p>}
        <List class="gaps" items={numbered(gaps)} first={10}>
          {({ item: gap }) => (
            <Row name={gap.name} note={spanLength(gap)} details={gap.details}>
              {bar(gap, 'bad', 'Gap')}
            </Row>
          )}
        </List>
      </div>
    </Card>
  )
}

const Row = ({
  name,
  note,
  details,
  children,
}: {
  name: string
  note: string
  details?: string
  children: ComponentChildren
}) => (
  <div class="track-row">
    <span>{name}</span>
    <div class="track">{children}</div>
    <span class="muted">{note}</span>
    {details && (
      <p class="muted">
        <Sentence text={details} />
      </p>
    )}
  </div>
)

/** Draws the steps of all nodes as one SVG. It has one path per colour, so that thousands of nodes stay cheap to render. */
function AllNodes({ nodes, durationMs }: { nodes: readonly Turn[]; durationMs: number }) {
  const bars = nodes.flatMap(({ steps }, row) =>
    steps.map((step) => ({ tone: toneOf(step), path: `M${step.startMs} ${row + 0.5}h${step.durationMs}` })),
  )
  return (
    <svg
      role="img"
      aria-label={`The steps of ${plural(nodes.length, 'node')}`}
      viewBox={`0 0 ${durationMs} ${nodes.length}`}
      preserveAspectRatio="none"
    >
      {[...Map.groupBy(bars, ({ tone }) => tone)].map(([tone, own]) => (
        <path
          key={tone}
          class={tone}
          stroke-width={Math.max(1, nodes.length / 120)}
          d={own.map(({ path }) => path).join('')}
        />
      ))}
    </svg>
  )
}

function Checks({ report }: { report: OperationReport }) {
  if (report.checks === undefined) return null
  return (
    <Card title="Checks" about="When each health check changed its verdict, the latest first.">
      <List class="rows waits" items={numbered(report.checks.toReversed())} first={8}>
        {({ item: check }) => (
          <>
            <div>
              <strong>{check.name}</strong>
              <p class="muted">Since {momentOf(Date.parse(report.from) + check.startMs)}</p>
            </div>
            <span>{check.passed ? 'Passes' : 'Fails'}</span>
            <p>{check.message && <Sentence text={check.message} />}</p>
          </>
        )}
      </List>
    </Card>
  )
}

function Waits({ report }: { report: OperationReport }) {
  const waits = filtered(waitsOf(report), ({ node, what }) => [node, what]).toSorted(
    (a, b) => Number(b.what === 'Failed') - Number(a.what === 'Failed') || b.durationMs - a.durationMs,
  )
  if (waits.length === 0) return null
  return (
    <Card title="Waits" about="Failures first, then the longest.">
      <List class="rows waits" items={numbered(waits)} first={8}>
        {({ item: wait }) => (
          <>
            <div>
              <strong>{wait.node ?? 'The operation'}</strong>
              <p class="muted">
                {wordsOf(wait.what)} at {momentOf(Date.parse(report.from) + wait.startMs)}
              </p>
            </div>
            <span>{wait.durationMs > 0 && spanLength(wait)}</span>
            <p>
              <Sentence text={wait.reason} />
            </p>
          </>
        )}
      </List>
    </Card>
  )
}
