/** What a client and an embedded cluster agree on to save and open a cluster file. */
import { overTheLimit } from './size-limits.ts'

/** GET returns all objects, and PUT replaces them. */
export const CONTENT_PATH = '/content'

/** Half of what the smallest member holds, because it has the bytes and the objects in memory at the same time. */
export const MAX_CONTENT_BYTES = 64 << 20

export const OVER_THE_LIMIT = overTheLimit(MAX_CONTENT_BYTES)
