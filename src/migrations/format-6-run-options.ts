/** Reads the record of a run of `kobe node maintain` from before it said whether the user had set the node timeout. */
import type { StoredRecord } from '../core/maintain/record/stored-record.ts'

/** The default of `--node-timeout` when such records were written. */
const DEFAULT_NODE_TIMEOUT = '30m'

/** Marks a node timeout other than the default as set by the user, so that a slow reboot gets all of it. */
export function withChosenNodeTimeout(record: StoredRecord): StoredRecord {
  const { options } = record
  if (options.hasNodeTimeout || options.nodeTimeout === DEFAULT_NODE_TIMEOUT) return record
  return { ...record, options: { ...options, hasNodeTimeout: true } }
}
