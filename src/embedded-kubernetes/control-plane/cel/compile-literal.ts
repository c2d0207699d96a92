/**
 * Compiles constants, list literals and map literals. The items of a list must have one type, and so must the keys and
 * the values of a map. The arguments of `format` are exempt.
 */
import { noSuchOverload } from './cel-error.ts'
import {
  BOOL,
  BYTES,
  type CelType,
  DOUBLE,
  DYN,
  formatType,
  INT,
  isAssignable,
  isDynamic,
  itemOf,
  joinTypes,
  listOf,
  mapOf,
  NULL,
  optionalOf,
  STRING,
  UINT,
  UNDECIDED,
} from './cel-type.ts'
import { type CelValue, ListValue, MapValue, OptionalValue, Uint } from './cel-value.ts'
import type { Compiled, Compiler, Frame, Scope } from './compiled.ts'
import { LITERAL_COSTS } from './cost.ts'
import type { Node } from './syntax.ts'

export function compileValue(value: unknown): Compiled {
  const constant = toConstant(value)
  return { type: typeOfConstant(constant), run: () => constant }
}

function toConstant(value: unknown): CelValue {
  if (typeof value === 'object' && value !== null && !(value instanceof Uint8Array)) {
    return new Uint(BigInt(String(value)))
  }
  return value as CelValue
}

const LITERAL_TYPES: Readonly<Record<string, CelType>> = { bigint: INT, number: DOUBLE, string: STRING, boolean: BOOL }

function typeOfConstant(value: CelValue): CelType {
  if (value === null) return NULL
  if (value instanceof Uint) return UINT
  return LITERAL_TYPES[typeof value] ?? BYTES
}

interface Item {
  readonly node: Node
  readonly type: CelType
  /** Evaluates the item. Returns undefined for an optional item, as in `[?x]`, that has no value and is therefore left out. */
  readonly run: (frame: Frame) => CelValue | undefined
}

export function compileItem(compiler: Compiler, node: Node, scope: Scope, isOptional = false): Item {
  const { type, run } = compiler.compile(node, scope)
  if (!isOptional) return { node, type, run }
  if (type.kind !== 'optional' && !isDynamic(type)) {
    compiler.fail(node, `expected type '${formatType(optionalOf(type))}' but found '${formatType(type)}'`)
  }
  return {
    node,
    type: itemOf(type),
    run: (frame) => {
      const optional = run(frame)
      if (optional instanceof OptionalValue) return optional.value
      throw noSuchOverload()
    },
  }
}

export function compileList(compiler: Compiler, node: Node & { op: 'list' }, scope: Scope): Compiled {
  const optional = compiler.forms.get(node.start)?.optional
  const items = node.args.map((item, index) => compileItem(compiler, item, scope, optional?.has(index)))
  return {
    type: listOf(commonType(compiler, items)),
    run: (frame) => {
      frame.meter.spend(LITERAL_COSTS.list)
      return new ListValue(items.map((item) => item.run(frame)).filter((value) => value !== undefined))
    },
  }
}

export function compileMap(compiler: Compiler, node: Node & { op: 'map' }, scope: Scope): Compiled {
  const optional = compiler.forms.get(node.start)?.optional
  const keys = node.args.map(([key]) => compileItem(compiler, key, scope))
  const values = node.args.map(([, value], index) => compileItem(compiler, value, scope, optional?.has(index)))
  return {
    type: mapOf(commonType(compiler, keys), commonType(compiler, values)),
    run: (frame) => {
      frame.meter.spend(LITERAL_COSTS.map)
      const pairs = keys.map((key, index) => [key.run(frame), values[index]?.run(frame)])
      return MapValue.of(pairs.filter((pair): pair is [CelValue, CelValue] => pair[1] !== undefined))
    },
  }
}

function commonType(compiler: Compiler, [first, ...others]: readonly Item[]): CelType {
  let common = first?.type ?? UNDECIDED
  for (const { node, type } of others) {
    if (!fitsIn(compiler, type, common)) {
      compiler.fail(node, `expected type '${formatType(common)}' but found '${formatType(type)}'`)
      return common
    }
    common = joinTypes(common, type) ?? DYN
  }
  return common
}

function fitsIn({ allowsMixed, dialect }: Compiler, type: CelType, common: CelType): boolean {
  if (allowsMixed || type.kind === 'error' || common.kind === 'error') return true
  return isAssignable(type, common) && (dialect === 'rule' || areEquallyDynamic(type, common))
}

function areEquallyDynamic(left: CelType, right: CelType): boolean {
  if (left === UNDECIDED || right === UNDECIDED) return true
  if (left.item === undefined || right.item === undefined) return isDynamic(left) === isDynamic(right)
  return areEquallyDynamic(left.item, right.item)
}
