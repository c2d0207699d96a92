/** Evaluates the `matchConditions` of admission webhooks and policies. */
import { memoize } from '../../../../base/memoize.ts'
import { joinErrors } from '../../rbac/evaluator.ts'
import type { Match } from '../match.ts'
import type { AdmissionHost, AdmissionRequest } from '../plugin.ts'
import { compileConditions, type Program } from './compile.ts'
import { Evaluation, type Inputs, inputsOf, orFailure, PolicyFailure, prepareAuthorizer } from './evaluation.ts'
import type { NamedExpression } from './kinds.ts'

/** The CEL cost limit that all match conditions of one webhook or policy share `[k8s]`. */
const BUDGET = 2_500_000

/**
 * Returns true if all conditions are true. Returns false if any is false, even if others fail to evaluate.
 * @throws PolicyFailure if a condition fails to evaluate and none is false, or if the cost budget is used up
 */
export function conditionsHold(conditions: readonly Program[], inputs: Inputs): boolean {
  if (conditions.length === 0) return true
  const evaluation = new Evaluation(inputs, [], BUDGET)
  const outcomes = conditions.map((condition) => evaluation.run(condition))
  if (outcomes.includes(false)) return false
  const failures = outcomes.filter((outcome) => outcome instanceof PolicyFailure)
  if (failures.length > 0) throw new PolicyFailure(joinErrors(failures.map(({ message }) => message)))
  return true
}

const programsOf = memoize((conditions: readonly NamedExpression[]) => compileConditions(conditions, false))

/** Evaluates the match conditions of a webhook. `request` must already be converted to the API version of `match`. */
export async function matchConditions(
  conditions: readonly NamedExpression[],
  request: AdmissionRequest,
  match: Match,
  host: AdmissionHost,
): Promise<{ matches: boolean } | { error: string }> {
  const programs = programsOf(conditions)
  await prepareAuthorizer(host, programs)
  const outcome = orFailure(() => conditionsHold(programs, inputsOf(host, request, match)))
  return outcome instanceof PolicyFailure ? { error: outcome.message } : { matches: outcome }
}
