/**
 * Compiles function calls. The types of the arguments narrow the overloads at compile time, and their values pick one
 * at run time unless the types have settled it.
 */
import { noSuchOverload } from './cel-error.ts'
import {
  type Bindings,
  type CelType,
  DYN,
  formatType,
  isAssignable,
  isDynamic,
  itemOf,
  joinTypes,
  substitute,
} from './cel-type.ts'
import {
  type CelValue,
  Duration,
  ListValue,
  MapValue,
  ObjectValue,
  OpaqueValue,
  OptionalValue,
  Timestamp,
  TypeName,
  Uint,
} from './cel-value.ts'
import type { Compiled, Compiler, Frame, Run, Scope } from './compiled.ts'
import { checkConstants, faultOfConstant } from './constant-arguments.ts'
import { CostMeter, costOfCall } from './cost.ts'
import { FUNCTIONS } from './functions/index.ts'
import { functionKey, type Overload } from './functions/overload.ts'
import type { Node } from './syntax.ts'

interface Called {
  readonly name: string
  readonly isMethod: boolean
}

export function compileCall(compiler: Compiler, node: Node & { op: 'call' | 'rcall' }, scope: Scope): Compiled {
  const compileAll = (nodes: readonly Node[]): Compiled[] => nodes.map((part) => compiler.compile(part, scope))
  if (node.op === 'call') {
    const [name, parts] = node.args
    return withConstants(compiler, node, { name, isMethod: false, parts }, compileAll(parts))
  }
  const [name, receiver, parts] = node.args
  const qualified = receiver.op === 'id' && !scope.has(receiver.args) ? `${receiver.args}.${name}` : undefined
  if (qualified !== undefined && isAvailable(compiler, qualified, parts.length)) {
    return callFunction(compiler, node, { name: qualified, isMethod: false }, compileAll(parts))
  }
  const compileArguments = (): Compiled[] => compileAll(parts)
  // The argument list of `format` may mix types.
  const args = name === 'format' ? compiler.mixed(compileArguments) : compileArguments()
  return withConstants(compiler, node, { name, isMethod: true, parts }, [compiler.compile(receiver, scope), ...args])
}

function isAvailable({ dialect }: Compiler, name: string, count: number): boolean {
  return FUNCTIONS.has(functionKey(name, count, false)) && (dialect === 'mutation' || !name.startsWith('jsonpatch.'))
}

interface WrittenCall extends Called {
  /** The arguments as written, without the receiver. */
  readonly parts: readonly Node[]
}

function withConstants(compiler: Compiler, node: Node, written: WrittenCall, args: readonly Compiled[]): Compiled {
  const call = callFunction(compiler, node, written, args)
  const { name, parts } = written
  checkConstants(compiler, name, parts)
  if (compiler.issues.length > 0) return call
  const frame: Frame = { slots: [], meter: new CostMeter(Number.POSITIVE_INFINITY) }
  const fault = faultOfConstant(name, parts, () => call.run(frame))
  if (fault !== undefined) compiler.failAlways(fault)
  return call
}

export function callFunction(compiler: Compiler, node: Node, called: Called, args: readonly Compiled[]): Compiled {
  const { name, isMethod } = called
  const overloads = FUNCTIONS.get(functionKey(name, args.length, isMethod))
  if (overloads === undefined && !isKnown(name)) {
    return compiler.fail(node, `undeclared reference to '${name}' (in container '')`)
  }
  const types = args.map(({ type }) => type)
  const fitting = (overloads ?? []).flatMap((overload) => {
    const result = resultOf(overload, types)
    return result === undefined ? [] : [{ overload, result }]
  })
  if (fitting.length === 0) {
    return compiler.fail(node, `found no matching overload for '${name}' applied to '${applied(types, isMethod)}'`)
  }
  const type = fitting.map(({ result }) => result).reduce((left, right) => joinTypes(left, right) ?? DYN)
  const candidates = fitting.map(({ overload }) => overload)
  // Only CRD validation rules may skip the type check at run time, because only their values have been validated
  // against the declared types.
  const isCertain = compiler.dialect === 'rule' && candidates.length === 1 && !types.some(isUncertain)
  return { type, run: runCall(name, candidates, args, isCertain) }
}

const names = new Set([...FUNCTIONS.keys()].map((key) => key.replace(/^\.|\/\d+$/g, '')))

function isKnown(name: string): boolean {
  return names.has(name)
}

/** Returns the result type, or undefined if the arguments do not match the overload. */
function resultOf(overload: Overload, types: readonly CelType[]): CelType | undefined {
  const bindings: Bindings = new Map()
  const fits = overload.args.every((wanted, index) => isAssignable(types[index] ?? DYN, wanted, bindings))
  return fits ? substitute(overload.result, bindings) : undefined
}

function applied(types: readonly CelType[], isMethod: boolean): string {
  const texts = types.map(formatType)
  return isMethod ? `${texts[0]}.(${texts.slice(1).join(', ')})` : `(${texts.join(', ')})`
}

function runCall(name: string, candidates: readonly Overload[], args: readonly Compiled[], isCertain: boolean): Run {
  const cost = costOfCall(name)
  const [only] = candidates
  return (frame) => {
    const values = args.map((arg) => arg.run(frame))
    frame.meter.spend(cost(values))
    const overload = isCertain
      ? only
      : candidates.find(({ args: wanted }) => wanted.every((type, i) => fits(values[i], type)))
    if (overload === undefined) throw noSuchOverload()
    return overload.run(...values)
  }
}

function isUncertain(type: CelType): boolean {
  return isDynamic(type) || type.kind === 'null' || (type.item !== undefined && isUncertain(type.item))
}

/** Reports whether a value has the type. The contents of maps, objects and optionals are not checked. */
function fits(value: CelValue | undefined, type: CelType): boolean {
  if (value === undefined) return false
  return FITS[type.kind]?.(value, type) ?? true
}

function itemsFit({ items }: ListValue, type: CelType): boolean {
  return FITS[type.kind] === undefined || items.every((item) => fits(item, type))
}

const FITS: Readonly<Partial<Record<CelType['kind'], (value: CelValue, type: CelType) => boolean>>> = {
  bool: (value) => typeof value === 'boolean',
  bytes: (value) => value instanceof Uint8Array,
  double: (value) => typeof value === 'number',
  duration: (value) => value instanceof Duration,
  int: (value) => typeof value === 'bigint',
  list: (value, type) => value instanceof ListValue && itemsFit(value, itemOf(type)),
  map: (value) => value instanceof MapValue || value instanceof ObjectValue,
  null: (value) => value === null,
  object: (value) => value instanceof ObjectValue,
  opaque: (value, type) => value instanceof OpaqueValue && value.type === type.name,
  optional: (value) => value instanceof OptionalValue,
  string: (value) => typeof value === 'string',
  timestamp: (value) => value instanceof Timestamp,
  type: (value) => value instanceof TypeName,
  uint: (value) => value instanceof Uint,
}
