/** The functions and operators that expressions may call. Macros, `&&`, `||`, `? :` and indexing are compiled separately. */

import { CelError } from '../cel-error.ts'
import { type CelValue, ListValue, MapValue, NONE, OptionalValue, Uint } from '../cel-value.ts'
import { ADDRESSES, NETWORKS } from './addresses.ts'
import { AUTHORIZATION } from './authorizer.ts'
import { CONVERSIONS } from './conversions.ts'
import { LISTS } from './lists.ts'
import { OPERATORS } from './operators.ts'
import { collectFunctions, type FunctionTable } from './overload.ts'
import { QUANTITIES } from './quantities.ts'
import { SEMVERS } from './semvers.ts'
import { STRINGS } from './strings.ts'
import { TEXT_FORMATS } from './text-formats.ts'
import { URLS } from './urls.ts'

function isZero(value: CelValue): boolean {
  if (value instanceof ListValue) return value.items.length === 0
  if (value instanceof MapValue) return value.entries.size === 0
  if (value instanceof Uint) return value.value === 0n
  if (value instanceof Uint8Array) return value.length === 0
  return value === null || value === '' || value === 0n || value === 0 || value === false
}

function unwrap(optional: OptionalValue): CelValue {
  if (optional.value === undefined) throw new CelError('optional.none() dereference')
  return optional.value
}

const end = (value: CelValue | undefined): OptionalValue => (value === undefined ? NONE : new OptionalValue(value))

function presentValues({ items }: ListValue): ListValue {
  return new ListValue(items.map((item) => (item as OptionalValue).value).filter((value) => value !== undefined))
}

/**
 * The CEL functions for optional values. `or` and `orValue` are in `macros.ts`, because they evaluate their argument
 * only if it is needed.
 */
const OPTIONALS: FunctionTable = {
  'optional.of(A): optional<A>': (value: CelValue) => new OptionalValue(value),
  'optional.ofNonZeroValue(A): optional<A>': (value: CelValue) => (isZero(value) ? NONE : new OptionalValue(value)),
  'optional.none(): optional<A>': () => NONE,
  'optional<A>.hasValue(): bool': (optional: OptionalValue) => optional.value !== undefined,
  'optional<A>.value(): A': unwrap,
  'optional.unwrap(list<optional<A>>): list<A>': presentValues,
  'list<optional<A>>.unwrapOpt(): list<A>': presentValues,
  'list<A>.first(): optional<A>': (list: ListValue) => end(list.items[0]),
  'list<A>.last(): optional<A>': (list: ListValue) => end(list.items.at(-1)),
}

export const FUNCTIONS = collectFunctions([
  ...OPERATORS,
  ...CONVERSIONS,
  ...STRINGS,
  ...LISTS,
  QUANTITIES,
  ADDRESSES,
  NETWORKS,
  URLS,
  TEXT_FORMATS,
  SEMVERS,
  OPTIONALS,
  AUTHORIZATION,
  { 'jsonpatch.escapeKey(string): string': (key: string) => key.replaceAll('~', '~0').replaceAll('/', '~1') },
])
