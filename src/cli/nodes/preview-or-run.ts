/** Prints the plan of an operation and, unless this is a dry run, starts and follows it. */

import type { CommandContext, CommandInput, OptionDefinition } from '../define-command.ts'
import { askBeforeHarm, YES_OPTION } from '../terminal/choose.ts'
import { EXIT, type ExitCode } from '../user-error.ts'
import { awaitPlan } from './await-plan.ts'
import { beginAndFollow, FOLLOW_OPTIONS, followingOf } from './begin-operation.ts'
import { isToldInShort, printPlan, printPlanInShort, type RolloutPlan } from './plan-table.ts'
import type { RolloutRequest } from './rollout-options.ts'

export const PREVIEW_OR_RUN_OPTIONS: readonly OptionDefinition[] = [
  { flags: '--dry-run', description: 'print the plan and change nothing; exits with 11 if it would be refused' },
  { ...YES_OPTION, description: 'do not ask before a forced drain, or before control nodes are replaced' },
  ...FOLLOW_OPTIONS,
]

export async function previewOrRun(
  context: CommandContext,
  input: CommandInput,
  body: RolloutRequest,
): Promise<ExitCode> {
  const following = followingOf(input)
  const cluster = input.args[0] ?? ''
  const { type = 'Rollout' } = body
  const plan = await awaitPlan(context, context.call('planRolloutOfSettings', { params: { name: cluster }, body }))
  if (input.options.dryRun === true) return await printDryRun(context, plan)
  const forecast = announcePlan(context, plan, type)
  const approved = await askBeforeForcing(context, input, plan)
  return await beginAndFollow(context, { ...body, ...approved, cluster, type }, { ...following, forecast })
}

/**
 * Asks for confirmation if the operation would delete pods despite their disruption budgets. The plan decides this and
 * not the options, because the cluster's `drain.onTimeout` can force a drain too. Returns the request's field that makes
 * the server refuse if the plan has changed while the question was open. `surprise` is a further reason to ask, which
 * a script is not warned of.
 */
export async function askBeforeForcing(
  context: CommandContext,
  input: CommandInput,
  plan: Forcing,
  surprise?: string,
): Promise<{ planDigest?: string }> {
  const harm = describeForcing(plan)
  if (harm === undefined && surprise === undefined) return {}
  const wasAsked = await askBeforeHarm(context, input, [surprise, harm].filter(Boolean).join(' '))
  if (!wasAsked && harm !== undefined && context.format !== 'json') context.output.note(`warning: ${harm}`)
  return wasAsked && plan.digest !== undefined ? { planDigest: plan.digest } : {}
}

type Forcing = Pick<RolloutPlan, 'cluster' | 'digest'> & { readonly forcesDrainAfter?: string | undefined }

const describeForcing = ({ cluster, forcesDrainAfter }: Forcing): string | undefined =>
  forcesDrainAfter &&
  `Pods that are still on a node of ${cluster} after ${forcesDrainAfter} of its drain will be deleted, despite their disruption budgets, and even if no controller recreates them.`

/**
 * Prints the plan's summary before an operation starts, and returns the plan's notes that this summary shows as
 * warnings. A refused plan is not printed as text; the operation reports its own refusal, since the plan may already be
 * out of date.
 */
export function announcePlan(
  context: CommandContext,
  plan: RolloutPlan,
  type: NonNullable<RolloutRequest['type']>,
): RolloutPlan['notes'] {
  const { output, format } = context
  if (format === 'json') output.event({ event: 'plan', plan })
  else if (format !== 'yaml' && plan.refused === undefined) printPlanInShort(context, plan, type)
  return plan.refused === undefined ? plan.notes.filter(isToldInShort) : []
}

export async function printDryRun(context: CommandContext, plan: RolloutPlan): Promise<ExitCode> {
  const { output } = context
  await output.result(plan, () => printPlan(context, plan))
  const harm = describeForcing(plan)
  if (harm !== undefined) output.note(`warning: ${harm}`)
  return plan.refused === undefined ? EXIT.ok : EXIT.refused
}
