/** Prints the plan of a rollout, in full or as a summary. */

import { plural } from '../../base/plural.ts'
import { elapsed } from '../../base/short-duration.ts'
import { someOf } from '../../base/some-of.ts'
import type { Answer } from '../../client/api.ts'
import type { CommandContext } from '../define-command.ts'
import { shownNotes } from '../terminal/planner-notes.ts'
import { type FindingRow, printGrouped } from './grouped-section.ts'

export type RolloutPlan = Answer<'planRolloutOfSettings'>
type Batch = RolloutPlan['batches'][number]
type Finding = Batch['nodes'][number]['findings'][number]

type Field = readonly [label: string, text: string | undefined]

/**
 * Prints a plan in full. The tables come first, so that the summary and the warnings stay visible at the bottom of the
 * screen. If `subject` is given, its lines replace the summary's Cluster and State.
 */
export function printPlan(context: CommandContext, plan: RolloutPlan, subject?: readonly Field[]): void {
  const { output, format } = context
  if (plan.batches.length === 0) output.line(awaitedAnswers(plan) ?? describeNoBatches(plan))
  else printBatches(context, plan)
  printPods(context, plan)
  printLeftOut(context, plan)
  printFindings(context, plan)
  output.line()
  for (const [label, text] of summaryOf(plan, format, subject))
    if (text) output.say(label.padEnd(LABEL_WIDTH), text, ALARMS.includes(label) ? 'busy' : 'plain')
}

function describeNoBatches({ leftOut, effect, notes }: RolloutPlan): string {
  if (leftOut.length > 0) return 'No node can be rolled: see LEFT OUT below.'
  if (notes.some(({ reason }) => reason === 'PreflightFailed'))
    return 'No node is left to roll, but the run would wait before it ends: see the warnings below.'
  return effect ? `No node changes, but ${effect}.` : 'Nothing to roll.'
}

function summaryOf(
  plan: RolloutPlan,
  format: CommandContext['format'],
  subject: readonly Field[] | undefined,
): Field[] {
  const blocked = blockedNodes(plan).map(({ name }) => name)
  const hasEstimate = plan.totalNodes > 0 && blocked.length === 0 && subject === undefined
  return [
    ...noteFields(
      'Note',
      shownNotes(plan.notes, format === 'wide').filter(({ level }) => level !== 'Warning'),
      format,
    ),
    ...noteFields(
      'Warning',
      plan.notes.filter((note) => note.level === 'Warning' && !isLoss(note)),
      format,
    ),
    ...(subject ?? [
      ['Cluster', plan.cluster],
      ['State', plan.state],
    ]),
    ['Nodes', `${plan.totalNodes} in ${plural(plan.batches.length, 'batch', 'batches')}`],
    ['Estimate', hasEstimate ? `${estimateOf(plan)} (${plan.estimateBasis})` : undefined],
    ['Blocked', someOf(blocked)],
    ['Left out', someOf(plan.leftOut.map(({ node }) => node))],
    ['Warning', emptyDirWarning(nodesOf(plan))],
    ...noteFields('Warning', plan.notes.filter(isLoss), format),
    ['Refused', plan.refused && `${plan.refused.reason}: ${plan.refused.message}`],
  ]
}

export const LABEL_WIDTH = 12
const ALARMS = ['Warning', 'Blocked', 'Refused']
const MAX_NOTES_OF_A_REASON = 6

/** Returns true for a warning that a workload will be down or that data will be lost. */
const isLoss = ({ level, reason }: RolloutPlan['notes'][number]): boolean =>
  level === 'Warning' && ['Interruption', 'LocalData', 'NoRoom'].includes(reason)

function noteFields(label: string, notes: RolloutPlan['notes'], format: CommandContext['format']): Field[] {
  const texts = [...Map.groupBy(notes, ({ reason }) => reason)].flatMap(([reason, same]) => {
    const all = same.map(({ about = '', message }) => (message.includes(about) ? message : `${about}: ${message}`))
    if (format === 'wide') return all.map((text) => `${reason}: ${text}`)
    const more = all.length - MAX_NOTES_OF_A_REASON
    return more > 0 ? [...all.slice(0, MAX_NOTES_OF_A_REASON), `and ${more} more: -o wide lists all`] : all
  })
  return texts.map((text) => [label, text])
}

const nodesOf = ({ batches }: RolloutPlan): Batch['nodes'] => batches.flatMap(({ nodes }) => nodes)
const blockedNodes = (plan: RolloutPlan): Batch['nodes'] =>
  nodesOf(plan).filter(({ findings }) => findings.some(({ blocks }) => blocks))

/** What the planner's findings and those of the HTTP API have in common. */
type PodFinding = Pick<Finding, 'kind' | 'blocks'> & { readonly pods: readonly string[] }

const isAcceptedLoss = ({ kind, blocks }: PodFinding): boolean => kind === 'EmptyDir' && !blocks

export function emptyDirWarning(nodes: readonly { readonly findings: readonly PodFinding[] }[]): string | undefined {
  const pods = nodes.flatMap(({ findings }) => findings.filter(isAcceptedLoss).flatMap((one) => one.pods))
  return pods.length === 0 ? undefined : `these pods will lose their emptyDir data: ${few(pods)}`
}

const MAX_NODES = 30
const MAX_NAMES = 11

function printBatches({ output, format }: CommandContext, plan: RolloutPlan): void {
  const rows = plan.batches.flatMap((batch, index) => batchRows(batch, index + 1, estimateOf(plan, batch)))
  const columns = format === 'wide' ? undefined : 4
  const shown = format === 'wide' ? rows : rows.slice(0, MAX_NODES).map((row) => row.slice(0, columns))
  output.table(['BATCH', 'NODE', 'GROUP', 'REASON', 'BLOCKED BY', 'ESTIMATE'].slice(0, columns), shown)
  if (shown.length < rows.length) output.line(`and ${rows.length - shown.length} more: -o wide lists all`)
}

/**
 * Returns a sentence about the nodes for which it is not known yet whether they need a restart, or undefined if there
 * are none. The operation waits to find out, so it may restart nodes that its plan does not list.
 */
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

/** Lists the first names and counts the rest, as in `default/web-1, default/web-2 and 3 more`. */
const few = (names: readonly string[]): string => someOf(names, SHOWN)

const MAX_PODS = 50

/** Prints the pods that the drains would evict. Pods that fit on another node are listed only with `-o wide`. */
function printPods({ output, format }: CommandContext, { batches }: RolloutPlan): void {
  const all = batches.flatMap(({ nodes }) =>
    nodes.flatMap(({ name, pods = [] }) => pods.map((pod) => ({ ...pod, from: name }))),
  )
  const rank = ({ verdict }: (typeof all)[number]): number =>
    ['DoesNotFit', 'Unknown', 'Waits', 'Fits'].indexOf(verdict)
  const shown = new Set(
    format === 'wide'
      ? all
      : all
          .filter(({ verdict }) => verdict !== 'Fits')
          .toSorted((a, b) => rank(a) - rank(b))
          .slice(0, MAX_PODS),
  )
  output.section(
    ['POD', 'FROM', 'VERDICT', 'TO', 'DETAILS'],
    all
      .filter((pod) => shown.has(pod))
      .map(({ pod, from, verdict, to = '-', reason = '' }) => [pod, from, verdict, to, reason]),
  )
  if (shown.size === all.length) return
  const where = all.every(({ to }) => to) ? 'on another node' : 'on another node, or gets a new one'
  output.line(
    shown.size > 0
      ? `and ${all.length - shown.size} more: -o wide lists all`
      : `Every evicted pod fits ${where}: -o wide says where.`,
  )
}

/** Prints what would block a drain, what the operation would wait for, and what else would affect the drains. */
function printFindings(context: CommandContext, { batches }: RolloutPlan): void {
  const findings = batches
    .flatMap(({ nodes }) => nodes)
    .flatMap(({ name, findings }) => findings.map((one) => ({ name, ...one })))
    .filter((one) => context.format === 'wide' || !isAcceptedLoss(one))
  const rowsOf = (what: 'blocked' | 'note'): FindingRow[] =>
    findings
      .filter(({ blocks }) => blocks === (what === 'blocked'))
      .map(({ name, kind, message }) => ({ group: `${what}: ${kind}`, cells: [name, what, message] }))
  const waits = batches.flatMap(({ waitsFor }, index) =>
    waitsFor.map((message) => ({ group: 'waits', cells: [`batch ${index + 1}`, 'waits', message] })),
  )
  printGrouped(context, ['WHERE', 'WHAT', 'DETAILS'], [...rowsOf('note'), ...waits, ...rowsOf('blocked')], MAX_NAMES)
}

function printLeftOut(context: CommandContext, { leftOut, groups }: RolloutPlan): void {
  // A skipped group gets its own row only if none of its nodes is listed as left out, because the group's reason may
  // apply to that one node alone.
  const isOfGroup = (name: string, why: string | undefined): why is string =>
    why !== undefined && !leftOut.some(({ group }) => group === name)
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

const durationOf = (plan: RolloutPlan): string =>
  plan.estimateUnknown || blockedNodes(plan).length > 0 ? 'duration unknown' : `about ${elapsed(plan.estimateMs)}`

/** Prints the short summary of a plan that is shown before an operation starts. */
export function printPlanInShort({ output }: CommandContext, plan: RolloutPlan, type = 'Rollout'): void {
  const { cluster, batches, totalNodes } = plan
  const but = plan.effect ? `, but ${plan.effect}` : ''
  const nothing = awaitedAnswers(plan) ?? `no node to ${type === 'Rollout' ? 'update or restart' : 'change'}${but}`
  const work = `${plural(totalNodes, 'node')} in ${plural(batches.length, 'batch', 'batches')}, ${durationOf(plan)}`
  output.line(`${cluster}: ${totalNodes === 0 ? nothing : work}`)
  for (const { group, names, most } of groupsOf(batches)) {
    output.say(`  ${group}: `, `${few(names)}${most > 1 ? `, up to ${most} at a time` : ', one at a time'}`)
  }
  printObstacles(output, plan)
}

function printObstacles(output: CommandContext['output'], plan: RolloutPlan): void {
  const blocked = blockedNodes(plan).map(
    ({ name, findings }) => `${name}: ${findings.flatMap(({ blocks, message }) => (blocks ? message : [])).join('; ')}`,
  )
  const lists = { 'left out': plan.leftOut.map(({ node, message }) => `${node}: ${message}`), blocked }
  for (const [title, texts] of Object.entries(lists)) {
    for (const text of texts.slice(0, SHOWN)) output.say(`  ${title}: `, text)
    if (texts.length > SHOWN) output.say(`  ${title}: `, `and ${texts.length - SHOWN} more, which --dry-run lists`)
  }
  for (const text of [
    ...plan.notes.filter(isToldInShort).map(({ message }) => message),
    emptyDirWarning(nodesOf(plan)),
  ])
    if (text) output.say('  warning: ', text, 'busy')
}

const TOLD_IN_SHORT: ReadonlySet<string> = new Set([
  'Overridden',
  'NoRoom',
  'LocalData',
  'NoData',
  'Provisioning',
  'Interruption',
  'StartFirst',
  'NodeTimeout',
])

export const isToldInShort = ({ level, reason }: RolloutPlan['notes'][number]): boolean =>
  level === 'Warning' && TOLD_IN_SHORT.has(reason)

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
