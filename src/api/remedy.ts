/**
 * Tells a person what to do about a node operation that has failed, is frozen, or has left nodes out. The CLI, the report, the list of what
 * needs attention, the notifications and the web page all use this advice, so that they cannot disagree.
 */

import { asTyped } from '../base/shell-quoted.ts'
import { remedyFor } from './causes.ts'
import { isIncomplete } from './node-outcomes.ts'
import { Annotation } from './v1alpha1/labels.ts'
import type { NodeOperationSpec } from './v1alpha1/node-operation.ts'
import { NodeReason } from './v1alpha1/node-reasons.ts'
import type { FormerSettings, OperationHold, OperationResult } from './v1alpha1/operation-result.ts'

/**
 * The facts about an operation that decide its remedy. The fields are named as in the HTTP API, so that a client can
 * compute the remedy itself if the server sends none.
 */
export interface RemedySubject
  extends Pick<
    NodeOperationSpec,
    'type' | 'strategy' | 'selector' | 'groups' | 'orderBy' | 'version' | 'group' | 'size' | 'maxSurge'
  > {
  readonly cluster: string
  readonly phase: string
  /** A number or a percentage. The HTTP API declares no type for it. */
  readonly maxUnavailable?: unknown
  readonly reason?: string | undefined
  readonly hold?: Pick<OperationHold, 'obstacle' | 'formerSettings'> | undefined
  readonly refused?: boolean | undefined
  readonly cancelRequested?: boolean | undefined
  readonly result?: Pick<OperationResult, 'formerSettings' | 'obstacle' | 'leftOut'> | undefined
}

interface Remedy {
  /** What the person should do before running `command`. */
  readonly advice: string
  /** The command that continues the work. It is absent for a refused request, because only the requester knows what was intended. */
  readonly command?: string
  /** The commands that take a failed change of settings back, in the order in which they are run. */
  readonly waysBack?: readonly string[]
}

/** Returns why `--resume` cannot continue an ended operation, or undefined if it can. */
export function whyNotResumable(
  operation: Pick<RemedySubject, 'type' | 'strategy' | 'phase'> & {
    readonly progress?: { skipped: number } | undefined
  },
): 'OtherKind' | 'Done' | undefined {
  const { type, strategy, phase, progress } = operation
  if (type !== 'Rollout' || strategy === 'Replace') return 'OtherKind'
  return phase === 'Succeeded' && !progress?.skipped ? 'Done' : undefined
}

/** Says how to finish a change that was cancelled part of the way, or to take it back. */
export function afterCancellation(operation: RemedySubject): string {
  const waysBack = operation.result?.formerSettings?.flatMap((settings) => wayBack(operation, settings)) ?? []
  return `run \`${resumeCommand(operation)}\` to finish it${waysBack.length === 0 ? '' : `; or ${describeWaysBack(waysBack)}`}`
}

/** Returns the remedy for a refused, frozen, failed or incomplete operation, or undefined if nobody needs to act. */
export function remedyOf(operation: RemedySubject): Remedy | undefined {
  const { phase, reason, result, refused, cancelRequested } = operation
  if (refused) return { advice: 'correct what the message names, and repeat the request' }
  if (phase === 'Frozen') return cancelRequested ? undefined : remedyOfFrozen(operation)
  if (isIncomplete(operation)) return { advice: adviceOnLeftOut(operation), command: resumeCommand(operation) }
  // A scale-down has made no change that could be corrected.
  const isSuspectTarget = operation.type === 'Scale' && reason === NodeReason.NodeSuspect
  const advice = isSuspectTarget
    ? 'repair and uncordon the suspect node, or replace it'
    : adviceFor(reason, result?.obstacle)
  const waysBack = result?.formerSettings?.flatMap((settings) => wayBack(operation, settings))
  return phase === 'Failed' ? { advice, command: resumeCommand(operation), ...(waysBack && { waysBack }) } : undefined
}

/** An upgrade has no selectors, and the command that goes on keeps those of its operation. */
const adviceOnLeftOut = ({ type }: RemedySubject): string =>
  `remove the cause, or exclude those nodes with the annotation ${Annotation.doNotDisrupt}=true${type === 'Rollout' ? ' (a new command can also select other nodes with --group or --node)' : ''}`

/** The freeze also holds the rotation that goes back, so it is lifted after that has been requested. */
function remedyOfFrozen(operation: RemedySubject): Remedy {
  const { cluster, reason, hold } = operation
  const remedy = remedyOfFreeze(cluster, reason, hold?.obstacle)
  const rotations = hold?.formerSettings?.flatMap((settings) => wayBack(operation, settings))
  return rotations === undefined ? remedy : { ...remedy, waysBack: [...rotations, remedy.command] }
}

/** Returns the options that repeat the operation's limits. Without them, a command could take more nodes down at once than the user chose. */
const limitsOf = ({ maxUnavailable, maxSurge }: RemedySubject, verb: string): string =>
  (maxUnavailable === undefined ? '' : ` --max-unavailable ${maxUnavailable}`) +
  (maxSurge === undefined || verb !== 'rotate' ? '' : ` --max-surge ${maxSurge}`)

function wayBack(
  operation: RemedySubject,
  { group, image, offering, rootDiskSizeGB, affinityGroups }: FormerSettings,
): string[] {
  const commands = {
    rollout: { offering, 'root-disk': rootDiskSizeGB, affinity: affinityGroups?.join() },
    rotate: { image },
  }
  return Object.entries(commands).flatMap(([verb, options]) => {
    const words = Object.entries(options).flatMap(([name, value]) =>
      value === undefined ? [] : [`--${name}`, asTyped(String(value))],
    )
    const command = `kobe node ${verb} ${operation.cluster} --group ${asTyped(group)} ${words.join(' ')}`
    return words.length === 0 ? [] : command + limitsOf(operation, verb)
  })
}

export const remedyOfFreeze = (
  cluster: string,
  reason: string | undefined,
  obstacle?: string,
): Required<Omit<Remedy, 'waysBack'>> => ({
  advice: adviceFor(reason, obstacle),
  command: `kobe node unfreeze ${cluster}`,
})

const adviceFor = (reason: string | undefined, obstacle: string | undefined): string =>
  remedyFor(reason, 'operator', obstacle) ?? 'fix the cause'

const describeWaysBack = (commands: readonly string[]): string =>
  `return to the former settings with ${commands.map((command) => `\`${command}\``).join(' and ')}`

export function describeRemedy({ advice, command, waysBack }: Remedy): string {
  const onward = command === undefined ? advice : `${advice}, then run \`${command}\``
  return waysBack === undefined ? onward : `${onward}; or ${describeWaysBack(waysBack)}`
}

/** Returns the remedy in the two fields of an entry that needs attention, whose command comes last. */
export function remedyInTwoParts(operation: RemedySubject): Omit<Remedy, 'waysBack'> | undefined {
  const { waysBack, ...remedy } = remedyOf(operation) ?? {}
  if (!('advice' in remedy)) return undefined
  return waysBack === undefined ? remedy : { ...remedy, advice: `${describeWaysBack(waysBack)}; or ${remedy.advice}` }
}

export function remedyText(operation: RemedySubject): string | undefined {
  const remedy = remedyOf(operation)
  return remedy && describeRemedy(remedy)
}

/** Returns the command with which a person continues the work of a failed operation. */
export function resumeCommand(operation: RemedySubject): string {
  const { type, cluster, strategy, version, group, size } = operation
  if (type === 'Rollout')
    return strategy === 'Replace'
      ? `kobe node rotate ${cluster}${selectionOf(operation)}${limitsOf(operation, 'rotate')}`
      : `kobe node rollout ${cluster} --resume`
  if (type === 'Upgrade') return `kobe cluster upgrade ${cluster} --to ${version}`
  if (type !== 'Scale') return `kobe cluster ${type.toLowerCase()} ${cluster}`
  // A Scale without `size` removes nodes by name. Some of them may be gone already, and naming those again would be
  // refused, so the user is only told to look at the cluster.
  if (size === undefined) return `kobe cluster show ${cluster}`
  return `kobe cluster scale ${cluster}${group === undefined ? '' : ` --group ${group}`} --size ${size}`
}

const MAX_SELECTION_LENGTH = 200

/**
 * Returns the command-line options that select the same nodes as the operation. If they are too long to print, it
 * returns a placeholder, because a command without them would replace other nodes.
 */
function selectionOf({ groups = [], selector = {}, orderBy }: RemedySubject): string {
  const { names = [], zones = [], matchLabels = {} } = selector
  const options = [
    ...groups.map((group) => ` --group ${group}`),
    ...names.map((name) => ` --node ${name}`),
    ...zones.map((zone) => ` --zone ${zone}`),
    ...Object.entries(matchLabels).map(([key, value]) => ` --label ${key}=${value}`),
    orderBy === undefined ? '' : ` --order-by ${orderBy}`,
  ].join('')
  return options.length > MAX_SELECTION_LENGTH ? ' <the same selection of nodes>' : options
}
