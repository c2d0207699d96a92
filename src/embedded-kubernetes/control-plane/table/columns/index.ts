/** Maps each built-in group and kind to its printer columns. */
import type { PrinterColumn } from '../../registry/resource-definition.ts'
import { column, NAME } from '../column.ts'
import { clusterColumns } from './cluster.ts'
import { admissionColumns, networkColumns, storageColumns } from './network-storage.ts'
import { podColumns } from './pod.ts'
import { workloadColumns } from './workloads.ts'

/** The columns of a kind that has no entry in `COLUMNS`: name and creation time. */
const PLAIN: readonly PrinterColumn[] = [
  NAME,
  column('Created At', ({ metadata }) => metadata.creationTimestamp, 'date'),
]

const COLUMNS: Readonly<Record<string, readonly PrinterColumn[]>> = {
  '/Pod': podColumns,
  ...workloadColumns,
  ...clusterColumns,
  ...networkColumns,
  ...storageColumns,
  ...admissionColumns,
}

export function builtinColumns(group: string, kind: string): readonly PrinterColumn[] {
  return COLUMNS[`${group}/${kind}`] ?? PLAIN
}
