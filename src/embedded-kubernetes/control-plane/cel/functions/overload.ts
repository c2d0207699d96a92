/**
 * Builds the index of CEL functions. A function is looked up by its name and number of arguments, and has one overload
 * for each signature.
 */
import { type CelType, parseType } from '../cel-type.ts'
import type { CelValue } from '../cel-value.ts'

export interface Overload {
  /** Types of the arguments; the receiver of a method comes first. */
  readonly args: readonly CelType[]
  readonly result: CelType
  readonly run: (...args: CelValue[]) => CelValue
}

/**
 * The implementations of CEL functions, keyed by signature: `size(string): int` for a function, `string.charAt(int):
 * string` for a method, and `sets.contains(...)` for a function in a namespace. An implementation receives the
 * arguments of its signature, with a method's receiver first.
 */
export type FunctionTable = Readonly<Record<string, (...args: never[]) => CelValue>>

/** Function namespaces, which look like method receivers in an expression. */
const NAMESPACES: ReadonlySet<string> = new Set([
  'sets',
  'strings',
  'optional',
  'format',
  'ip',
  'math',
  'lists',
  'jsonpatch',
])

/** Returns the lookup key of a function, such as `name/2`, or `.name/2` for a method. `count` includes a method's receiver. */
export function functionKey(name: string, count: number, isMethod: boolean): string {
  return `${isMethod ? '.' : ''}${name}/${count}`
}

type Functions = ReadonlyMap<string, readonly Overload[]>

export function collectFunctions(tables: readonly FunctionTable[]): Functions {
  const functions = new Map<string, Overload[]>()
  for (const table of tables) {
    for (const [signature, run] of Object.entries(table)) {
      const { key, args, result } = parseSignature(signature)
      const overload: Overload = { args, result, run: run as Overload['run'] }
      functions.getOrInsert(key, []).push(overload)
    }
  }
  return functions
}

const SIGNATURE = /^(?:([\w.<>, ]+)\.)?([^().\s]+)\(([^)]*)\): (.+)$/

function parseSignature(signature: string): { key: string; args: CelType[]; result: CelType } {
  const [, before, name = '', list = '', result = ''] = SIGNATURE.exec(signature) ?? []
  const texts = splitArguments(list)
  const isMethod = before !== undefined && !NAMESPACES.has(before)
  const fullName = before === undefined || isMethod ? name : `${before}.${name}`
  const args = (isMethod ? [before, ...texts] : texts).map(parseType)
  return { key: functionKey(fullName, args.length, isMethod), args, result: parseType(result) }
}

/** Splits at the commas outside angle brackets. */
function splitArguments(list: string): string[] {
  if (list === '') return []
  return list.split(/,(?![^<]*>)/).map((text) => text.trim())
}
