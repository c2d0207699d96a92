/** Prints the plan of a rollout, in full or as a summary. */
import { plural } from '../../base/plural.ts'
import { elapsed } from '../../base/short-duration.ts'
import type { Answer } from '../../client/api.ts'
import type { CommandContext } from '../define-command.ts'
import { printNotes } from '../planner-notes.ts'
import { printFields } from '../show-lease.ts'
import { type FindingRow, printGrouped } from './grouped-section.ts'

export type RolloutPlan = Answer<'planRolloutOfSettings'>
type Batch = RolloutPlan['batches'][number]
type Finding = Batch['nodes'][number]['findings'][number]

export function printPlan(context: CommandContext, plan: RolloutPlan): void {
  const { output, format } = context
  printFields(context, [
    ['Cluster', plan.cluster],
    ['State', plan.state],
    ['Refused', plan.refused === undefined ? undefined : `${plan.refused.reason}: ${plan.refused.message}`],
    ['Nodes', `${plan.totalNodes} in ${plural(plan.batches.length, 'batch', 'batches')}`],
    ['Estimate', plan.totalNodes === 0 ? undefined : `${estimateOf(plan)} (${plan.estimateBasis})`],
  ])
  const { warnings = [], others = [] } = Object.groupBy(plan.notes, ({ level }) =>
    level === 'Warning' ? 'warnings' : 'others',
  )
  printGrouped(
    context,
    ['WARNING', 'OBJECT', 'MESSAGE'],
    warnings.map(({ reason, about = '-', message }) => ({ group: reason, cells: [reason, about, message] })),
    0,
  )
  printFindings(context, plan)
  output.line()
  const nothing = plan.leftOut.length === 0 ? 'Nothing to roll.' : 'No node can be rolled: see LEFT OUT below.'
  if (plan.batches.length === 0) output.line(awaitedAnswers(plan) ?? nothing)
  else printBatches(context, plan)
  printLeftOut(context, plan)
  printPods(context, plan)
  printNotes(output, others, format === 'wide')
}

const MOST_NODES = 30
const MOST_NAMES = 11

function printBatches({ output, format }: CommandContext, plan: RolloutPlan): void {
  const rows = plan.batches.flatMap((batch, index) => batchRows(batch, index + 1, estimateOf(plan, batch)))
  const shown = format === 'wide' ? rows : rows.slice(0, MOST_NODES)
  output.table(['BATCH', 'NODE', 'GROUP', 'REASON', 'BLOCKED BY', 'ESTIMATE'], shown)
  if (shown.length < rows.length) output.line(`and ${rows.length - shown.length} more: -o wide lists all`)
}

/** An operation waits for these answers, so it may restart nodes that its plan does not list. */
function awaitedAnswers({ leftOut }: RolloutPlan): string | undefined {
  const count = leftOut.filter(({ reason }) => reason === 'RestartUnknown').length
  return count === 0
    ? undefined
    : `whether ${plural(count, 'node needs', 'nodes need')} a restart is not known yet: the answers are pending`
}

const estimateOf = (plan: RolloutPlan, { estimateMs }: Batch | RolloutPlan = plan): string =>
  plan.estimateUnknown ? 'unknown' : elapsed(estimateMs)

function batchRows({ group, nodes }: Batch, number: number, estimate: string): string[][] {
  return nodes.map(({ name, reasons, findings }, index) => {
    const because = reasons.join('; ')
    return [String(number), name, group, because, blockedBy(findings), index === 0 ? estimate : '']
  })
}

function blockedBy(findings: readonly Finding[]): string {
  const blocking = findings.filter(({ blocks }) => blocks)
  if (blocking.length === 0) return '-'
  return blocking.map(({ kind, pods, budgets }) => [kind, few(pods), few(budgets)].filter(Boolean).join(' ')).join('; ')
}

const SHOWN = 2

/** `default/web-1, default/web-2 and 3 more`. */
function few(names: readonly string[]): string {
  const more = names.length - SHOWN
  return more <= 0 ? names.join(', ') : `${names.slice(0, SHOWN).join(', ')} and ${more} more`
}

const MOST_PODS = 50

/** In a long list, the pods that fit are the first to be left out. */
function printPods({ output, format }: CommandContext, { batches }: RolloutPlan): void {
  const all = batches.flatMap(({ nodes }) =>
    nodes.flatMap(({ name, pods = [] }) => pods.map((pod) => ({ ...pod, from: name }))),
  )
  const rank = ({ verdict }: (typeof all)[number]): number =>
    ['DoesNotFit', 'Unknown', 'Waits', 'Fits'].indexOf(verdict)
  const shown = new Set(format === 'wide' ? all : all.toSorted((a, b) => rank(a) - rank(b)).slice(0, MOST_PODS))
  output.section(
    ['POD', 'FROM', 'VERDICT', 'TO', 'DETAILS'],
    all
      .filter((pod) => shown.has(pod))
      .map(({ pod, from, verdict, to = '-', reason = '' }) => [pod, from, verdict, to, reason]),
  )
  if (shown.size < all.length) output.line(`and ${all.length - shown.size} more: -o wide lists all`)
}

/** Prints what would block a drain, what the operation would wait for, and what else would affect the drains. */
function printFindings(context: CommandContext, { batches }: RolloutPlan): void {
  const findings = batches
    .flatMap(({ nodes }) => nodes)
    .flatMap(({ name, findings }) => findings.map((one) => ({ name, ...one })))
  const rowsOf = (what: 'blocked' | 'note'): FindingRow[] =>
    findings
      .filter(({ blocks }) => blocks === (what === 'blocked'))
      .map(({ name, kind, message }) => ({ group: `${what}: ${kind}`, cells: [name, what, message] }))
  const waits = batches.flatMap(({ waitsFor }, index) =>
    waitsFor.map((message) => ({ group: 'waits', cells: [`batch ${index + 1}`, 'waits', message] })),
  )
  printGrouped(context, ['WHERE', 'WHAT', 'DETAILS'], [...rowsOf('blocked'), ...waits, ...rowsOf('note')], MOST_NAMES)
}

function printLeftOut(context: CommandContext, { leftOut, groups }: RolloutPlan): void {
  // A group's reason may be that of a single node, whose siblings are done. Older servers do not name a node's group.
  const isOfGroup = (name: string, why: string | undefined): why is string =>
    why !== undefined &&
    !leftOut.some(({ group, message }) => (group === undefined ? why.includes(message) : group === name))
  const rows = [
    ...leftOut.map(({ node, reason, message }) => [node, reason, message]),
    ...groups.flatMap(({ name, skipped }) =>
      isOfGroup(name, skipped) ? [[`all of ${name}`, 'skipped', skipped]] : [],
    ),
  ]
  printGrouped(
    context,
    ['LEFT OUT', 'REASON', 'MESSAGE'],
    rows.map((cells) => ({ group: cells[1] ?? '', cells })),
  )
}

const durationOf = ({ estimateUnknown, estimateMs }: RolloutPlan): string =>
  estimateUnknown ? 'duration unknown' : `about ${elapsed(estimateMs)}`

/** Prints the summary that precedes an operation. */
export function printPlanInShort({ output }: CommandContext, plan: RolloutPlan, type = 'Rollout'): void {
  const { cluster, batches, totalNodes, leftOut } = plan
  const nothing = awaitedAnswers(plan) ?? `no node to ${type === 'Rollout' ? 'update or restart' : 'change'}`
  const work = `${plural(totalNodes, 'node')} in ${plural(batches.length, 'batch', 'batches')}, ${durationOf(plan)}`
  output.line(`${cluster}: ${totalNodes === 0 ? nothing : work}`)
  for (const { group, names, most } of groupsOf(batches)) {
    output.line(`  ${group}: ${few(names)}${most > 1 ? `, up to ${most} at a time` : ', one at a time'}`)
  }
  for (const { node, message } of leftOut.slice(0, SHOWN)) output.line(`  left out: ${node}: ${message}`)
  if (leftOut.length > SHOWN) output.line(`  left out: ${leftOut.length - SHOWN} more`)
  for (const { message } of plan.notes.filter(isToldInShort)) output.line(`  warning: ${message}`)
  const findings = batches.flatMap(({ nodes }) => nodes).flatMap((node) => node.findings)
  const emptied = findings.flatMap(({ kind, blocks, pods }) => (kind === 'EmptyDir' && !blocks ? pods : []))
  if (emptied.length > 0) output.line(`  warning: these pods will lose their emptyDir data: ${few(emptied)}`)
  printBlocked(output, batches)
}

const TOLD_IN_SHORT: ReadonlySet<string> = new Set([
  'Overridden',
  'NoRoom',
  'LocalData',
  'NoData',
  'Provisioning',
  'Interruption',
  'StartFirst',
])

const isToldInShort = ({ level, reason }: RolloutPlan['notes'][number]): boolean =>
  level === 'Warning' && TOLD_IN_SHORT.has(reason)

function printBlocked(output: CommandContext['output'], batches: readonly Batch[]): void {
  const blocked = batches.flatMap(({ nodes }) => nodes).filter(({ findings }) => findings.some(({ blocks }) => blocks))
  for (const { name, findings } of blocked.slice(0, SHOWN)) output.line(`  blocked: ${name}: ${blockedBy(findings)}`)
  if (blocked.length > 0) output.note('the same command with `--dry-run` says more about what blocks')
}

interface GroupInShort {
  readonly group: string
  readonly names: readonly string[]
  readonly most: number
}

function groupsOf(batches: readonly Batch[]): GroupInShort[] {
  const groups = [...new Set(batches.map(({ group }) => group))]
  return groups.map((group) => {
    const own = batches.filter((batch) => batch.group === group)
    const names = own.flatMap(({ nodes }) => nodes.map(({ name }) => name))
    return { group, names, most: Math.max(...own.map(({ nodes }) => nodes.length)) }
  })
}
