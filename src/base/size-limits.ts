/** Defines the size limits on users' files and on HTTP requests. The CLI and the server share them. */

const MIB = 1 << 20

/** The maximum size of a request body for the HTTP API under `/v1`. */
export const MAX_REQUEST_BYTES = MIB

/** The maximum number of ClusterPools and BootstrapConfigs in one diff request. */
export const MAX_DIFF_OBJECTS = 200

/**
 * The maximum size of a file that is parsed. Parsing YAML takes about a second and 30 MiB of memory for each MiB, so a
 * much larger file would crash the process.
 */
export const MAX_FILE_BYTES = 16 * MIB

/**
 * The maximum size of a text that is sent as one request. It exceeds Kobe's request limit of 1 MiB and an API server's
 * of 3 MiB, to leave room for comments and indentation.
 */
export const MAX_UPLOAD_BYTES = 4 * MIB

/** The maximum size of a file of which only some documents are parsed, such as the output of `helm template`. */
export const MAX_SEARCHED_BYTES = 256 * MIB

/** The maximum size of a program or a node image that is fetched to disk. A source that never ends would otherwise fill the disk. */
export const MAX_DOWNLOAD_BYTES = 4096 * MIB

export const overTheLimit = (maxBytes: number): string => `larger than the limit of ${maxBytes / MIB} MiB`
