/**
 * Counts the cost of a CEL evaluation, modelled on kube-apiserver: one unit for each name or field that is read, and
 * for a call an amount that may depend on the size of its input. The limits keep a hostile rule from blocking the
 * server. [k8s: CEL cost limits]
 */
import { CelCostError } from './cel-error.ts'
import { type CelValue, ListValue, MapValue, ObjectValue } from './cel-value.ts'

/** The cost limit for one evaluation of one expression. */
export const CALL_COST_LIMIT = 1_000_000
/** The cost limit that all CRD rules of one request share. An admission policy has a separate budget of this size. */
export const REQUEST_COST_LIMIT = 10_000_000

/**
 * The time limit for the expressions that share a cost budget, whatever their cost. It exists because this process also
 * serves other requests.
 */
export const REQUEST_TIME_LIMIT_MS = 2000

/**
 * The number of cost units between two checks of the deadline. Reading the clock is slower than an evaluation step, so
 * it is done rarely.
 */
const UNITS_PER_LOOK = 4096

export class CostMeter {
  spent = 0
  readonly #limit: number
  readonly #deadline: number
  #nextLook = UNITS_PER_LOOK

  /** `deadline` is a `performance.now()` time. */
  constructor(limit: number, deadline = Number.POSITIVE_INFINITY) {
    this.#limit = limit
    this.#deadline = deadline
  }

  /**
   * Adds `units` to the cost spent. The deadline is checked only once every `UNITS_PER_LOOK` units.
   * @throws CelCostError if the cost limit is exceeded, or if that check finds that the deadline has passed
   */
  spend(units: number): void {
    this.spent += units
    if (this.spent > this.#limit) throw new CelCostError()
    if (this.spent > this.#nextLook) this.#look()
  }

  #look(): void {
    this.#nextLook = this.spent + UNITS_PER_LOOK
    if (performance.now() > this.#deadline) throw new CelCostError()
  }
}

const LIST_COST = 10
const MAP_COST = 30
const OBJECT_COST = 40
export const LITERAL_COSTS = { list: LIST_COST, map: MAP_COST, object: OBJECT_COST }

type CostOf = (args: readonly CelValue[]) => number

/** Reading text costs a tenth of a unit for each character. */
const tenth = (size: number): number => Math.ceil(size * 0.1)

function sizeOf(value: CelValue | undefined): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return value.length
  if (value instanceof ListValue) return value.items.length
  if (value instanceof MapValue) return value.entries.size
  return value instanceof ObjectValue ? value.names.length : 1
}

const smaller: CostOf = ([left, right]) =>
  Math.max(tenth(Math.min(sizeOf(left), sizeOf(right))), Math.min(depthCost(left), depthCost(right)))
const receiver: CostOf = ([text]) => Math.max(1, tenth(sizeOf(text)))
const both: CostOf = ([left, right]) => Math.max(1, tenth(sizeOf(left) + sizeOf(right)))
const product: CostOf = ([left, right]) => Math.max(1, sizeOf(left) * sizeOf(right))
const search: CostOf = ([whole, part]) =>
  Math.max(
    1,
    whole instanceof ListValue ? sizeOf(whole) * depthCost(part) : tenth(sizeOf(whole)) * Math.floor(deepSize(part)),
  )
const items: CostOf = ([list]) => Math.max(1, sizeOf(list))
const squared: CostOf = ([list]) => Math.max(1, sizeOf(list) ** 2)
const regex: CostOf = ([text, pattern]) => Math.max(1, tenth(sizeOf(text) + 1) * Math.ceil(sizeOf(pattern) * 0.25))

/** Counts the values that a comparison may have to read. A hundred characters take about as long as one value. */
function deepSize(value: CelValue | undefined): number {
  if (value instanceof ListValue) return value.items.reduce<number>((sum, item) => sum + deepSize(item), 1)
  if (value instanceof ObjectValue) return value.names.reduce((sum, name) => sum + deepSize(value.get(name)), 1)
  if (!(value instanceof MapValue)) return 1 + sizeOf(value) / 100
  return [...value.entries.values()].reduce((sum, [, item]) => sum + deepSize(item), 1)
}

/**
 * Returns the cost of comparing a nested value: one unit for every hundred values in it. kube-apiserver charges only
 * for the top level. The extra charge makes the meter check its deadline, so that the time limit also stops a rule that
 * compares huge objects.
 */
const depthCost = (value: CelValue | undefined): number => Math.max(1, Math.floor(deepSize(value) / 100))

const COSTS: Readonly<Record<string, CostOf>> = {
  '_==_': smaller,
  '_!=_': smaller,
  '_<_': smaller,
  '_<=_': smaller,
  '_>_': smaller,
  '_>=_': smaller,
  '_+_': both,
  '@in': ([item, list]) => (list instanceof ListValue ? sizeOf(list) * depthCost(item) : 1),
  /** The cost of `replace` grows with the replacement text, because the result may be longer than the input. */
  replace: ([text, , to]) => Math.max(1, tenth(sizeOf(text)) * Math.max(1, tenth(sizeOf(to)))),
  contains: ([text, part]) => Math.max(1, tenth(sizeOf(text)) * tenth(sizeOf(part))),
  startsWith: ([, part]) => Math.max(1, tenth(sizeOf(part))),
  endsWith: ([, part]) => Math.max(1, tenth(sizeOf(part))),
  matches: regex,
  find: regex,
  findAll: regex,
  indexOf: search,
  lastIndexOf: search,
  distinct: squared,
  'sets.contains': product,
  'sets.equivalent': product,
  'sets.intersects': product,
  isSorted: items,
  sum: items,
  min: items,
  max: items,
  sort: squared,
  flatten: items,
  /** An authorization check costs so much that one expression can make only two within `CALL_COST_LIMIT`. */
  check: () => 350_000,
  'lists.range': ([count]) => (typeof count === 'bigint' ? Math.max(1, Number(count)) : 1),
}

/** The functions whose cost depends on the length of their first operand, which is the receiver of a method. */
const TEXT_CALLS = [
  'charAt',
  'lowerAscii',
  'upperAscii',
  'split',
  'substring',
  'trim',
  'join',
  'format',
  'reverse',
  'bytes',
  'strings.quote',
  'quantity',
  'isQuantity',
  'url',
  'isURL',
  'ip',
  'isIP',
  'cidr',
  'isCIDR',
  'semver',
  'isSemver',
  'validate',
  'jsonpatch.escapeKey',
]

const TEXT_COSTS: ReadonlySet<string> = new Set(TEXT_CALLS)

/** Returns the function that computes the cost of a call from its arguments. */
export function costOfCall(name: string): CostOf {
  return COSTS[name] ?? (TEXT_COSTS.has(name) ? receiver : one)
}

const one: CostOf = () => 1
