/** Evaluates expressions on one request, within a shared cost budget. */
import { CelCostError, CelError } from '../../cel/cel-error.ts'
import { type CelValue, ObjectValue } from '../../cel/cel-value.ts'
import type { Expression } from '../../cel/compile-expression.ts'
import { CALL_COST_LIMIT, CostMeter, REQUEST_COST_LIMIT, REQUEST_TIME_LIMIT_MS } from '../../cel/cost.ts'
import { authorizerValue, narrowCheck } from '../../cel/functions/authorizer.ts'
import { fromJson } from '../../cel/json-values.ts'
import type { Match } from '../match.ts'
import type { AdmissionHost, AdmissionRequest } from '../plugin.ts'
import { describeRequest } from '../review.ts'
import type { CompiledPolicy, Program } from './compile.ts'

/** The error of a policy that could not reach a decision. The policy's `failurePolicy` decides whether the request is then refused. */
export class PolicyFailure extends Error {
  override readonly name = 'PolicyFailure'
}

/** Runs `work` and returns its result. If it throws a PolicyFailure, returns that error instead of throwing it. */
export function orFailure<T>(work: () => T): T | PolicyFailure {
  try {
    return work()
  } catch (error) {
    if (error instanceof PolicyFailure) return error
    throw error
  }
}

export type Inputs = Readonly<Record<string, CelValue | undefined>>

/**
 * Returns the values of the CEL variables for a request, which must already be converted to the API version of `match`.
 * `namespaceObject` and `params` are left null for the caller to set.
 */
export function inputsOf({ rbac }: AdmissionHost, request: AdmissionRequest, match: Match): Inputs {
  const { namespace, name, subresource } = request
  const { group, plural } = match.definition
  const authorizer = authorizerValue(rbac.authorize, request.user)
  return {
    object: fromJson(request.object),
    oldObject: fromJson(request.oldObject),
    request: fromJson(describeRequest(request, match)),
    namespaceObject: null,
    params: null,
    authorizer,
    'authorizer.requestResource': narrowCheck(authorizer, { group, plural, subresource, namespace, name }),
  }
}

export function withoutAuthorizer(inputs: Inputs): Inputs {
  return { ...inputs, authorizer: undefined, 'authorizer.requestResource': undefined }
}

/** Loads the RBAC roles if any of the expressions uses `authorizer`. */
export async function prepareAuthorizer({ rbac }: AdmissionHost, programs: readonly Program[]): Promise<void> {
  const asks = ({ expression }: Program): boolean =>
    [...(expression?.mentions ?? [])].some((name) => name.startsWith('authorizer'))
  if (programs.some(asks)) await rbac.load()
}

export class Evaluation {
  /** The part of the CEL cost budget that has not been spent yet. */
  remaining: number
  readonly #inputs: Inputs
  readonly #deadline = performance.now() + REQUEST_TIME_LIMIT_MS

  constructor(inputs: Inputs, variables: CompiledPolicy['variables'] = [], budget = REQUEST_COST_LIMIT) {
    this.remaining = budget
    this.#inputs = { ...inputs, variables: this.#lazily(new Map(variables)) }
  }

  /**
   * Evaluates one expression. Returns its value, or a PolicyFailure if it does not compile or evaluate.
   * @throws PolicyFailure if the cost budget or the time limit is used up. All expressions of this Evaluation share
   * both.
   */
  run({ text, expression, problem }: Program): CelValue | PolicyFailure {
    if (expression === undefined) return new PolicyFailure(`compilation error: ${problem}`)
    const outcome = this.#evaluate(expression)
    if (this.remaining < 0) {
      throw new PolicyFailure(
        'validation failed due to running out of cost budget, no further validation rules will be run',
      )
    }
    return outcome instanceof Error
      ? new PolicyFailure(`expression '${text}' resulted in error: ${outcome.message}`)
      : outcome
  }

  #evaluate(expression: Expression): CelValue | Error {
    if (performance.now() > this.#deadline) this.remaining = -1
    if (this.remaining < 0) return new CelCostError()
    const meter = new CostMeter(CALL_COST_LIMIT, this.#deadline)
    try {
      return expression.evaluate(this.#inputs, meter)
    } catch (error) {
      if (error instanceof CelError || error instanceof CelCostError) return error
      // A long chain of variables that refer to each other overflows the stack. That is reported as exceeding the cost limit.
      if (error instanceof RangeError) return new CelCostError()
      throw error
    } finally {
      this.remaining -= meter.spent
    }
  }

  /** Returns the value of `variables`. Each variable is evaluated when it is first read, and its result is cached. */
  #lazily(programs: ReadonlyMap<string, Program>): ObjectValue {
    const outcomes = new Map<string, CelValue | Error>()
    return new ObjectValue([...programs.keys()], (name) => {
      const program = programs.get(name)
      if (program === undefined) return undefined
      const { expression, problem } = program
      if (expression === undefined) throw new CelError(`composited variable "${name}" fails to compile: ${problem}`)
      const outcome = outcomes.getOrInsertComputed(name, () => this.#evaluate(expression))
      if (outcome instanceof Error)
        throw new CelError(`composited variable "${name}" fails to evaluate: ${outcome.message}`)
      return outcome
    })
  }
}
