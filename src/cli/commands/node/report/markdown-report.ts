/** Renders the report of a node operation as Markdown, for pasting into a change ticket. */

import { formatTimestamp } from '../../../../api/timestamp.ts'
import { printable } from '../../../../base/control-characters.ts'
import {
  describeBasis,
  gapsOf,
  requesterOf,
  type Span,
  spanLength,
  waitsOf,
} from '../../../../wording/describe-report.ts'
import { describeStages } from '../../../../wording/node-steps.ts'
import { plainMessage, progressText, shownPhase } from '../../../terminal/live/operation-view.ts'
import type { RunReport } from '../maintain/report.ts'
import { SYSTEM_COLUMNS, systemRow } from './run-report.ts'

/** Wraps text in a Markdown code span, which keeps a ticket system from turning a name into a link, a mention or HTML. */
function code(text: string): string {
  const plain = printable(text).trim() || '-'
  const fence = '`'.repeat(Math.max(0, ...(plain.match(/`+/g) ?? []).map(({ length }) => length)) + 1)
  return fence.length > 1 ? `${fence} ${plain} ${fence}` : `${fence}${plain}${fence}`
}

function section(title: string, header: readonly string[], rows: readonly (readonly string[])[]): string[] {
  // A bar in a cell is escaped. If a backslash precedes it, a space is put between the two, because Markdown renderers
  // disagree on how to read that sequence.
  const cell = (text: string): string => text.replaceAll('\\|', '\\ |').replaceAll('|', '\\|')
  const table = [header, header.map(() => '---'), ...rows].map((row) => `| ${row.map(cell).join(' | ')} |`)
  return ['', `## ${title}`, '', ...(rows.length === 0 ? ['None recorded.'] : table)]
}

function facts(report: RunReport): string[] {
  const { name, reason, message, remedy, startedAt, endedAt, cancelReason } = report.operation
  const basis = describeBasis(report.operation)
  const fields = [
    ['Operation', code(name)],
    ['Requested by', code(requesterOf(report))],
    ['Request', code(report.request)],
    ...report.changes.map((change) => ['Change', code(change)]),
    ['Started', startedAt],
    ['Ended', endedAt && `${endedAt}, after ${spanLength(report)}`],
    [
      'Result',
      report.verdict ?? [shownPhase(report.operation), progressText(report.operation)].filter(Boolean).join(', '),
    ],
    ['Nodes', report.counts && code(report.counts)],
    ['Message', message && code(plainMessage(report.operation))],
    ['Reason code', remedy && reason && code(reason)],
    ['Proof', basis && code(basis)],
    ['Next', remedy && printable(remedy)],
    ['Cancelled', cancelReason && code(cancelReason)],
  ]
  return fields.flatMap(([label, value]) => (value ? `- ${label}: ${value}` : []))
}

function checksSection({ checks, from }: RunReport): string[] {
  const rows = checks?.map(({ name, node, startMs, passed, message }) => [
    formatTimestamp(Date.parse(from) + startMs),
    code(name),
    node ? code(node) : 'all',
    passed ? 'passes' : `fails: ${code(message ?? '')}`,
  ])
  return rows === undefined ? [] : section('Checks', ['Since', 'Check', 'Node', 'Verdict'], rows)
}

function partsSection({ parts }: RunReport): string[] {
  const rows = parts?.map(({ startedAt, user, host, reason = '', overrides = [], requests = [], ended }) => [
    startedAt,
    code(`${user} on ${host}`),
    ...[reason, overrides.join(' '), requests.join('; ')].map(code),
    ended ?? 'Killed',
  ])
  return rows?.length ? section('Parts', ['Began', 'By', 'Reason', 'Overrides', 'Requests', 'End'], rows) : []
}

function outcomesSection({ outcomes }: RunReport): string[] {
  const rows = outcomes?.map(({ node, outcome, why = '' }) => [code(node), outcome, code(why)])
  return rows === undefined ? [] : section('Outcomes', ['Node', 'Outcome', 'Why'], rows)
}

function forcedSection({ operation: { forcedPods } }: RunReport): string[] {
  const rows = forcedPods?.map(({ name, budget }) => [code(name), code(budget)])
  return rows === undefined ? [] : section('Deleted despite a disruption budget', ['Pod', 'Budget'], rows)
}

export function markdownReport(report: RunReport): string {
  const { operation, nodes, omissions } = report
  const times = (span: Span): string[] => [formatTimestamp(Date.parse(report.from) + span.startMs), spanLength(span)]
  const stages = { Prepare: 'prepare', Drain: 'drain', Change: report.systems ? 'command' : 'change', Verify: 'verify' }
  const lines = [
    `# ${operation.type} of ${code(operation.cluster)}`,
    '',
    ...facts(report),
    ...omissions.flatMap((line) => ['', printable(line)]),
    ...partsSection(report),
    ...outcomesSection(report),
    ...section(
      'Nodes',
      ['Node', 'Group', 'Result', 'Began', 'Took', 'Steps'],
      nodes.map((node) => [
        code(node.name),
        code(node.group),
        node.outcome,
        ...times(node),
        describeStages(node.steps, stages),
      ]),
    ),
    ...(report.systems
      ? section(
          'Before and after',
          SYSTEM_COLUMNS,
          report.systems.map((one) => systemRow(one).map(code)),
        )
      : []),
    ...section(
      'Waits',
      ['Began', 'Took', 'Node', 'State', 'Reason'],
      waitsOf(report).map((wait) => [
        ...times(wait),
        wait.node ? code(wait.node) : 'all',
        wait.what,
        code(wait.reason),
      ]),
    ),
    ...checksSection(report),
    ...forcedSection(report),
    ...section(
      'Gaps',
      ['Began', 'Took', 'Workload or Service', 'Details'],
      gapsOf(report).map((gap) => [...times(gap), code(gap.name), code(gap.details)]),
    ),
  ]
  return `${lines.join('\n')}\n`
}
