/**
 * Builds the printer columns of built-in kinds. Their names, types and placeholders match kube-apiserver's [k8s printers].
 * The descriptions of the columns are shorter than kube-apiserver's, or missing.
 */
import { at, fieldsAt, isFields, listAt, numberAt, textAt } from '../builtin/fields.ts'
import type { PrinterColumn, StoredObject } from '../registry/resource-definition.ts'
import { age } from './human-duration.ts'

type Cell = string | number | boolean | null
type Value = (object: StoredObject, now: number) => Cell

export const NONE = '<none>'
export const UNSET = '<unset>'

export const NAME: PrinterColumn = {
  name: 'Name',
  type: 'string',
  format: 'name',
  value: (object) => object.metadata.name,
}
export const AGE: PrinterColumn = since('Age', 'metadata.creationTimestamp')

export function column(name: string, value: Value, type = 'string'): PrinterColumn {
  return { name, type, value }
}

export function text(name: string, path: string, fallback = ''): PrinterColumn {
  return column(name, (object) => textAt(object, path, fallback))
}

export function integer(name: string, path: string): PrinterColumn {
  return column(name, (object) => numberAt(object, path), 'integer')
}

/** Returns a column that shows a number but is declared as a string, as kube-apiserver declares some numeric columns. */
export function count(name: string, path: string): PrinterColumn {
  return column(name, (object) => numberAt(object, path))
}

export function since(name: string, path: string, absent = '<unknown>'): PrinterColumn {
  return column(name, (object, now) => (at(object, path) ? age(at(object, path), now) : absent))
}

/** Returns a column that shows the numbers at two paths as `ready/desired`. */
export function ratio(name: string, ready: string, desired: string): PrinterColumn {
  return column(name, (object) => `${numberAt(object, ready)}/${numberAt(object, desired)}`)
}

/** Marks columns so that kubectl shows them only with `-o wide`. */
export function wide(...columns: readonly PrinterColumn[]): PrinterColumn[] {
  return columns.map((narrow) => ({ ...narrow, priority: 1 }))
}

/** Returns the `-o wide` columns that list the names and the images of the containers at `path`. */
export function containers(path: string): PrinterColumn[] {
  const joined = (object: StoredObject, field: string): string =>
    listAt(object, path)
      .map((container) => textAt(container, field))
      .join(',')
  return wide(
    column('Containers', (object) => joined(object, 'name')),
    column('Images', (object) => joined(object, 'image')),
  )
}

export function selector(path: string, name = 'Selector'): PrinterColumn {
  return column(name, (object) => formatLabelSelector(at(object, path)))
}

/** Formats labels as `a=b,c=d`, sorted by key, or as `<none>` if there are none. */
export function formatLabels(labels: unknown): string {
  if (!isFields(labels) || Object.keys(labels).length === 0) return NONE
  return Object.keys(labels)
    .sort()
    .map((key) => `${key}=${String(labels[key])}`)
    .join(',')
}

/** Formats a label selector (`matchLabels`, `matchExpressions`) in the syntax of `kubectl -l`. */
export function formatLabelSelector(labelSelector: unknown): string {
  const labels = fieldsAt(labelSelector, 'matchLabels')
  const requirements = [
    ...Object.keys(labels).map((key) => ({ key, text: `${key}=${String(labels[key])}` })),
    ...listAt(labelSelector, 'matchExpressions').map(formatExpression),
  ]
  requirements.sort((left, right) => (left.key < right.key ? -1 : Number(left.key > right.key)))
  return requirements.length === 0 ? NONE : requirements.map((requirement) => requirement.text).join(',')
}

function formatExpression(expression: unknown): { key: string; text: string } {
  const key = textAt(expression, 'key')
  const values = listAt(expression, 'values').map(String).sort().join(',')
  const texts: Readonly<Record<string, string>> = {
    In: `${key} in (${values})`,
    NotIn: `${key} notin (${values})`,
    Exists: key,
    DoesNotExist: `!${key}`,
  }
  return { key, text: texts[textAt(expression, 'operator')] ?? key }
}

/** Joins the first `max` entries with commas, and appends "+ N more..." if there are more. */
export function listWithMore(entries: readonly string[], max: number): string {
  const shown = entries.slice(0, max).join(',')
  return entries.length > max ? `${shown} + ${entries.length - max} more...` : shown
}
