/** Defines the path and the size limit for saving an embedded cluster's objects to a file, and for loading them from one. */
import { overTheLimit } from './size-limits.ts'

/** The path on an embedded cluster at which a GET returns all of its objects, and a PUT replaces them. */
export const CONTENT_PATH = '/content'

/**
 * The maximum size of a cluster's saved objects. To load them, a member must keep the raw bytes and the parsed objects
 * in memory at the same time.
 */
export const MAX_CONTENT_BYTES = 64 << 20

export const OVER_THE_LIMIT = overTheLimit(MAX_CONTENT_BYTES)
