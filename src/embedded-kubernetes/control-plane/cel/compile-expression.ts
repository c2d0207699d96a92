/**
 * Type-checks an expression and compiles it to a tree of closures. Up to `MAX_ISSUES` type errors are reported
 * together, with the wording of kube-apiserver.
 */

import { CelError } from './cel-error.ts'
import { type CelType, ERROR, TYPE } from './cel-type.ts'
import { type CelValue, TypeName } from './cel-value.ts'
import { compileAccess, compileHas, compileIndex } from './compile-access.ts'
import { callFunction, compileCall } from './compile-call.ts'
import { compileList, compileMap, compileValue } from './compile-literal.ts'
import { compileLogical, compileTernary } from './compile-logical.ts'
import { compileObject } from './compile-object.ts'
import type { Compiled, Compiler, Dialect, Run, Scope } from './compiled.ts'
import type { CostMeter } from './cost.ts'
import { type LiteralForms, maskLiterals } from './literal-forms.ts'
import { compileMacro } from './macros.ts'
import { type Issue, type Node, parseExpression, positionOf, SyntaxFault } from './syntax.ts'

export interface Expression {
  readonly type: CelType
  /** The declared variables that the expression refers to. */
  readonly mentions: ReadonlySet<string>
  /**
   * Evaluates the expression, and charges the cost to `meter`.
   * @throws CelError if the evaluation fails, or CelCostError if it exceeds the meter's limits
   */
  evaluate(variables: Readonly<Record<string, CelValue | undefined>>, meter: CostMeter): CelValue
}

export type Compilation =
  | { readonly ok: true; readonly expression: Expression }
  /**
   * A failed compilation. If `issues` is empty, the expression is well typed but contains a call that cannot succeed,
   * and `always` says why.
   */
  | { readonly ok: false; readonly issues: readonly Issue[]; readonly always?: string }

/** The syntax tree of an expression and the type of each node, for further analysis. */
export interface Parts {
  root?: Node
  readonly types: Map<Node, CelType>
}

/**
 * Compiles an expression that may refer to `variables`.
 * @param parts receives the syntax tree and the type of each node. It is complete only if the compilation succeeds.
 */
export function compileExpression(
  text: string,
  variables: Readonly<Record<string, CelType>>,
  parts?: Parts,
  dialect: Dialect = 'rule',
): Compilation {
  try {
    const { masked, forms } = maskLiterals(text)
    const root = parseExpression(masked)
    if (parts !== undefined) parts.root = root
    return compileParsed(root, variables, new ExpressionCompiler(dialect, forms, parts?.types))
  } catch (error) {
    if (error instanceof SyntaxFault) return { ok: false, issues: [error] }
    // A RangeError is taken for a stack overflow, caused by an expression that nests too deeply.
    if (error instanceof RangeError) return { ok: false, issues: [TOO_DEEP] }
    throw error
  }
}

const TOO_DEEP: Issue = { position: 0, message: 'Syntax error: expression recursion limit exceeded: 250' }

function compileParsed(
  root: Node,
  variables: Readonly<Record<string, CelType>>,
  compiler: ExpressionCompiler,
): Compilation {
  let scope: Scope = new Map()
  const slots = Object.entries(variables).map(([name, type]) => {
    const declared = compiler.declare(scope, name, type)
    scope = declared.scope
    return [name, declared.slot] as const
  })
  const { type, run } = compiler.compile(root, scope)
  if (compiler.issues.length > 0) return { ok: false, issues: compiler.issues }
  if (compiler.always !== undefined) return { ok: false, issues: [], always: compiler.always }
  const mentions = new Set(slots.filter(([, slot]) => compiler.readSlots.has(slot)).map(([name]) => name))
  const evaluate: Expression['evaluate'] = (values, meter) => {
    const frame = { slots: new Array<CelValue | undefined>(compiler.slotCount), meter }
    for (const [name, slot] of slots) frame.slots[slot] = values[name]
    return run(frame)
  }
  return { ok: true, expression: { type, mentions, evaluate } }
}

class ExpressionCompiler implements Compiler {
  readonly dialect: Dialect
  readonly forms: LiteralForms
  readonly issues: Issue[] = []
  readonly readSlots = new Set<number>()
  allowsMixed = false
  always: string | undefined
  slotCount = 0
  readonly #types: Map<Node, CelType> | undefined

  constructor(dialect: Dialect, forms: LiteralForms, types: Map<Node, CelType> | undefined) {
    this.dialect = dialect
    this.forms = forms
    this.#types = types
  }

  compile(node: Node, scope: Scope): Compiled {
    const compiled = this.#compile(node, scope)
    this.#types?.set(node, compiled.type)
    return compiled
  }

  #compile(node: Node, scope: Scope): Compiled {
    switch (node.op) {
      case 'value':
        return compileValue(node.args)
      case 'id':
        return this.#identifier(node, node.args, scope)
      case '.':
      case '.?':
        return this.#qualified(node, scope) ?? compileAccess(this, node, scope)
      case '[]':
      case '[?]':
        return compileIndex(this, node, scope)
      case 'call':
      case 'rcall':
        return this.#call(node, scope)
      case 'list':
        return compileList(this, node, scope)
      case 'map':
        return compileObject(this, node, scope) ?? compileMap(this, node, scope)
      case '?:':
        return compileTernary(this, node, scope)
      case '&&':
      case '||':
        return compileLogical(this, node, scope)
      default:
        return this.#operator(node, scope)
    }
  }

  fail(node: Node, message: string): Compiled {
    return this.failAt(positionOf(node), message)
  }

  failAt(position: number, message: string): Compiled {
    if (this.issues.length < MAX_ISSUES) this.issues.push({ position, message })
    return { type: ERROR, run: unreachable }
  }

  declare(scope: Scope, name: string, type: CelType): { scope: Scope; slot: number } {
    const slot = this.slotCount
    this.slotCount += 1
    return { scope: new Map(scope).set(name, { slot, type }), slot }
  }

  mixed<T>(compile: () => T): T {
    const before = this.allowsMixed
    this.allowsMixed = true
    const result = compile()
    this.allowsMixed = before
    return result
  }

  failAlways(problem: string): void {
    this.always ??= problem
  }

  #identifier(node: Node, name: string, scope: Scope): Compiled {
    const variable = scope.get(name)
    if (variable !== undefined) {
      const { slot, type } = variable
      this.readSlots.add(slot)
      return { type, run: readSlot(slot, name) }
    }
    const typeName = TYPE_NAMES[name]
    if (typeName === undefined) return this.fail(node, `undeclared reference to '${name}' (in container '')`)
    return typeConstant(typeName)
  }

  /** Compiles a dotted name that refers to a type, or to a variable such as `authorizer.requestResource`. */
  #qualified(node: Node, scope: Scope): Compiled | undefined {
    const name = dottedName(node)
    if (name === undefined) return undefined
    if (scope.has(name)) return this.#identifier(node, name, scope)
    const typeName = TYPE_NAMES[name]
    if (typeName === undefined || scope.has(name.split('.')[0] ?? '')) return undefined
    return typeConstant(typeName)
  }

  #call(node: Node & { op: 'call' | 'rcall' }, scope: Scope): Compiled {
    if (node.op === 'call' && node.args[0] === 'has') return compileHas(this, node, scope)
    return compileMacro(this, node, scope) ?? compileCall(this, node, scope)
  }

  #operator(node: Node, scope: Scope): Compiled {
    const operands = Array.isArray(node.args) ? (node.args as Node[]) : [node.args as Node]
    const name = OPERATOR_NAMES[node.op] ?? `_${node.op}_`
    return callFunction(
      this,
      node,
      { name, isMethod: false },
      operands.map((operand) => this.compile(operand, scope)),
    )
  }
}

const MAX_ISSUES = 100

const OPERATOR_NAMES: Readonly<Record<string, string>> = { '!_': '!_', '-_': '-_', in: '@in' }

function readSlot(slot: number, name: string): Run {
  return ({ slots, meter }) => {
    meter.spend(1)
    const value = slots[slot]
    if (value === undefined) throw new CelError(`no such attribute(s): ${name}`)
    return value
  }
}

function unreachable(): never {
  throw new Error('an expression with faults was evaluated')
}

function typeConstant(name: string): Compiled {
  const value = new TypeName(name)
  return { type: TYPE, run: () => value }
}

/** Returns the text of a node such as `a.b.c` that consists only of names, or undefined for any other node. */
export function dottedName(node: Node): string | undefined {
  if (node.op === 'id') return node.args
  if (node.op !== '.') return undefined
  const parent = dottedName(node.args[0])
  return parent === undefined ? undefined : `${parent}.${String(node.args[1])}`
}

const TYPE_NAMES: Readonly<Record<string, string>> = {
  bool: 'bool',
  bytes: 'bytes',
  double: 'double',
  dyn: 'dyn',
  int: 'int',
  list: 'list',
  map: 'map',
  null_type: 'null_type',
  string: 'string',
  type: 'type',
  uint: 'uint',
  'google.protobuf.Timestamp': 'google.protobuf.Timestamp',
  'google.protobuf.Duration': 'google.protobuf.Duration',
  'net.IP': 'net.IP',
  'net.CIDR': 'net.CIDR',
  'kubernetes.Quantity': 'kubernetes.Quantity',
  'kubernetes.URL': 'kubernetes.URL',
}
