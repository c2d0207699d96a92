/** Accumulates the results of CEL comprehensions, such as `all`, `filter` and `map`. */
import { CelError, noSuchOverload } from './cel-error.ts'
import { type CelValue, ListValue, MapValue } from './cel-value.ts'
import { attempt } from './compile-logical.ts'
import type { Frame, Run } from './compiled.ts'
import { compareValues } from './equality.ts'

export interface Element {
  readonly key: CelValue
  readonly item: CelValue
  /** The value of the loop variable if the comprehension has only one: the item of a list or the key of a map. */
  readonly single: CelValue
}

interface Collector {
  take(body: Run, frame: Frame, element: Element): 'done' | 'more'
  finish(): CelValue
}

export interface Collect {
  readonly result: 'bool' | 'range' | 'list' | 'map' | 'body'
  /** True if the comprehension's body must return a bool, as in `all` and `filter`. */
  readonly isCondition: boolean
  start(): Collector
}

function condition(body: Run, frame: Frame): boolean {
  const value = body(frame)
  if (typeof value !== 'boolean') throw noSuchOverload()
  return value
}

/**
 * Returns the collector of `all` (`deciding` is false) or `exists` (`deciding` is true). It stops at the first element
 * whose condition equals `deciding`, and reports evaluation errors only if there is no such element.
 */
function quantify(deciding: boolean): Collector {
  let fault: CelError | undefined
  let isDecided = false
  return {
    take(body, frame) {
      const value = attempt(body, frame)
      isDecided = value === deciding
      if (typeof value !== 'boolean') fault ??= value instanceof CelError ? value : noSuchOverload()
      return isDecided ? 'done' : 'more'
    },
    finish() {
      if (!isDecided && fault !== undefined) throw fault
      return isDecided === deciding
    },
  }
}

function countOne(): Collector {
  let count = 0
  return {
    take(body, frame) {
      if (condition(body, frame)) count += 1
      return 'more'
    },
    finish: () => count === 1,
  }
}

function select(): Collector {
  const items: CelValue[] = []
  return {
    take(body, frame, { single }) {
      if (condition(body, frame)) items.push(single)
      return 'more'
    },
    finish: () => new ListValue(items),
  }
}

function listBodies(): Collector {
  const items: CelValue[] = []
  return {
    take(body, frame) {
      items.push(body(frame))
      return 'more'
    },
    finish: () => new ListValue(items),
  }
}

function sortByBodies(): Collector {
  const pairs: Array<readonly [key: CelValue, item: CelValue]> = []
  return {
    take(body, frame, { single }) {
      pairs.push([body(frame), single])
      return 'more'
    },
    finish: () => new ListValue(pairs.sort(([left], [right]) => compareValues(left, right)).map(([, item]) => item)),
  }
}

function mapBodies(): Collector {
  const pairs: Array<readonly [CelValue, CelValue]> = []
  return {
    take(body, frame, { key }) {
      pairs.push([key, body(frame)])
      return 'more'
    },
    finish: () => MapValue.of(pairs),
  }
}

/** Merges the maps that the body returns. A duplicate key is an error. */
function joinEntries(): Collector {
  const entries = new Map<string, readonly [CelValue, CelValue]>()
  return {
    take(body, frame) {
      const value = body(frame)
      if (!(value instanceof MapValue)) throw noSuchOverload()
      for (const [key, pair] of value.entries) {
        if (entries.has(key)) throw new CelError(`insert failed: key ${String(pair[0])} already exists`)
        entries.set(key, pair)
      }
      return 'more'
    },
    finish: () => new MapValue(entries),
  }
}

export const COLLECTORS = {
  all: { result: 'bool', isCondition: true, start: () => quantify(false) },
  exists: { result: 'bool', isCondition: true, start: () => quantify(true) },
  existsOne: { result: 'bool', isCondition: true, start: countOne },
  filter: { result: 'range', isCondition: true, start: select },
  sorted: { result: 'range', isCondition: false, start: sortByBodies },
  list: { result: 'list', isCondition: false, start: listBodies },
  map: { result: 'map', isCondition: false, start: mapBodies },
  entries: { result: 'body', isCondition: false, start: joinEntries },
} as const satisfies Readonly<Record<string, Collect>>
