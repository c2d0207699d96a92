/**
 * Evaluates a CEL expression over the cluster's objects. Evaluation is synchronous, so it has a timeout: an expression that visits all
 * pairs of many pods must not block the rest of the operator.
 */
import { Script } from 'node:vm'
import { Environment } from '@marcbachmann/cel-js'
import type { CheckInput, SyncCheck } from './check.ts'

const MAX_EVALUATION_MS = 250
const VARIABLES = ['nodes', 'pods', 'daemonSets', 'budgets', 'machines', 'groups'] as const

/** The CEL environment, in which each variable is a list of cluster objects. The limits bound the size and depth of an expression. */
const environment = VARIABLES.reduce(
  (made, variable) => made.registerVariable(variable, 'list'),
  new Environment({
    unlistedVariablesAreDyn: false,
    enableOptionalTypes: true,
    homogeneousAggregateLiterals: false,
    limits: { maxAstNodes: 10_000, maxDepth: 200 },
  }),
)

/**
 * The script through which an expression is evaluated. It exists for its timeout, which also interrupts the synchronous
 * function that it calls.
 */
const callInTime = new Script('evaluate()')

export const cel: SyncCheck = ({ cel: block }, input) => {
  if (!input.facts.nodesKnown || input.session === undefined) return 'the objects of the cluster could not be read'
  try {
    const program = environment.parse(block?.expression ?? '')
    const evaluate = (): unknown => program(variablesOf(input))
    const value: unknown = callInTime.runInNewContext({ evaluate }, { timeout: MAX_EVALUATION_MS })
    if (typeof value !== 'boolean') return 'the expression gives no true or false'
    return value ? undefined : 'the expression is false'
  } catch (error) {
    return faultOf(error)
  }
}

function variablesOf({ facts, session }: CheckInput): Record<(typeof VARIABLES)[number], readonly unknown[]> {
  return {
    nodes: session?.nodes.list() ?? [],
    pods: session?.pods.list() ?? [],
    daemonSets: session?.daemonSets.list() ?? [],
    budgets: session?.budgets.list() ?? [],
    machines: facts.members.flatMap(({ machine }) => (machine === undefined ? [] : [machine])),
    groups: groupsOf(facts),
  }
}

function groupsOf({ members }: CheckInput['facts']): object[] {
  const groups = new Map<string, { name: string; type: string; nodes: number; ready: number }>()
  for (const { group, type, node } of members) {
    const of = groups.get(group) ?? { name: group, type, nodes: 0, ready: 0 }
    groups.set(group, { ...of, nodes: of.nodes + 1, ready: of.ready + (node?.ready === true ? 1 : 0) })
  }
  return [...groups.values()]
}

/**
 * Returns the failure message for an evaluation error. It does not use `instanceof`, because the timeout error comes
 * from the script's realm and so is not an instance of our `Error`.
 */
function faultOf(error: unknown): string {
  const { code, message = String(error) } = error as { readonly code?: unknown; readonly message?: string }
  if (code === 'ERR_SCRIPT_EXECUTION_TIMEOUT') return `the expression was not evaluated within ${MAX_EVALUATION_MS} ms`
  return `the expression cannot be evaluated: ${message.split('\n', 1)[0]}`
}
