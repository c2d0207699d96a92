/** Renders objects as a `meta.k8s.io/v1` Table, which is what kubectl asks for when it prints lists. */

import type { PrinterColumn, ResourceDefinition, StoredObject } from '../registry/resource-definition.ts'
import { ExactInteger } from '../schema/exact-integer.ts'
import { AGE, NAME } from './column.ts'
import { age } from './human-duration.ts'
import { evaluateJsonPath, type JsonPath, JsonPathError, parseJsonPath } from './json-path.ts'

interface TableOptions {
  /** How much of its object each row includes. The default for clients is `Metadata`. */
  readonly includeObject: 'Metadata' | 'Object' | 'None'
  /** The time from which ages are computed, in epoch milliseconds. */
  readonly now: number
  /**
   * The metadata of the list (resourceVersion, continue, remainingItemCount). If unset, the Table gets the first
   * object's resourceVersion.
   */
  readonly listMeta?: Readonly<Record<string, unknown>>
  /** Whether to include the column definitions. A watch sends them only with its first event. */
  readonly withColumns: boolean
}

type Cell = ExactInteger | string | number | boolean | null

/** Renders objects as a Table with all columns, including those for `-o wide`. The client decides which columns to show. */
export function renderTable(
  definition: ResourceDefinition,
  objects: readonly StoredObject[],
  options: TableOptions,
): Record<string, unknown> & { rows: unknown[] } {
  const columns = columnsOf(definition)
  const cells = columns.map((column) => cellReader(column))
  return {
    kind: 'Table',
    apiVersion: 'meta.k8s.io/v1',
    metadata: options.listMeta ?? { resourceVersion: objects[0]?.metadata.resourceVersion ?? '' },
    columnDefinitions: options.withColumns ? columns.map(describeColumn) : null,
    rows: objects.map((object) => ({
      cells: cells.map((read) => read(object, options.now)),
      ...rowObject(object, options.includeObject),
    })),
  }
}

/** Returns a kind's columns, with Name prepended if they have no name column. A kind that declares no columns gets Name and Age. */
function columnsOf({ columns }: ResourceDefinition): readonly PrinterColumn[] {
  if (columns.length === 0) return [NAME, AGE]
  return columns.some(({ format }) => format === 'name') ? columns : [NAME, ...columns]
}

function describeColumn({ name, type, format, description, priority }: PrinterColumn): Record<string, unknown> {
  return { name, type, format: format ?? '', description: description ?? '', priority: priority ?? 0 }
}

function rowObject(object: StoredObject, include: TableOptions['includeObject']): { object?: unknown } {
  if (include === 'None') return { object: null }
  if (include === 'Object') return { object }
  return { object: { kind: 'PartialObjectMetadata', apiVersion: 'meta.k8s.io/v1', metadata: object.metadata } }
}

function cellReader(column: PrinterColumn): (object: StoredObject, now: number) => Cell {
  if (column.value !== undefined) return column.value
  const path = parsePath(column.jsonPath ?? '')
  const toCell = CELLS[column.type]
  if (path === undefined || toCell === undefined) return () => null
  // If the path matches several values, the first is shown.
  return (object, now) => {
    const found = evaluateJsonPath(path, object)
    return found.length === 0 ? null : toCell(found[0], now)
  }
}

/**
 * Parses a column's JSONPath, or returns undefined if it is not supported. The column then stays empty, because the CRD
 * was accepted and listing its objects must still work.
 */
function parsePath(text: string): JsonPath | undefined {
  try {
    return parseJsonPath(text)
  } catch (error) {
    if (error instanceof JsonPathError) return undefined
    throw error
  }
}

/**
 * The function that converts a value to a cell, for each column type. A value of another type gives an empty cell,
 * except in a `string` column, which prints any value.
 */
const CELLS: Readonly<Record<string, (value: unknown, now: number) => Cell>> = {
  string: (value) => (typeof value === 'string' ? value : printValue(value)),
  integer: (value) => (typeof value === 'number' ? Math.trunc(value) : exactOrNull(value)),
  number: (value) => (typeof value === 'number' ? value : exactOrNull(value)),
  boolean: (value) => (typeof value === 'boolean' ? value : null),
  date: (value, now) => (typeof value === 'string' ? age(value, now) : null),
}

const exactOrNull = (value: unknown): Cell => (value instanceof ExactInteger ? value : null)

function printValue(value: unknown): string | null {
  if (value === null || value === undefined) return null
  return typeof value === 'object' ? JSON.stringify(value) : String(value)
}
