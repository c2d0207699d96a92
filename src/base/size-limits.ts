/** The limits on users' files and on requests, which the CLI and the server both name. */

const MIB = 1 << 20

/** Of a request body under /v1. */
export const MAX_REQUEST_BYTES = MIB

/** The ClusterPools and BootstrapConfigs of one diff. */
export const MAX_DIFF_OBJECTS = 200

/** Of a file that is parsed. YAML takes about a second and 30 MiB of memory for each MiB, so a much larger one would crash the process. */
export const MAX_FILE_BYTES = 16 * MIB

/** Of text that becomes one request. It leaves room for comments and indentation above Kobe's 1 MiB and an API server's 3 MiB. */
export const MAX_UPLOAD_BYTES = 4 * MIB

/** Of a file of which only some documents are parsed, such as the output of `helm template`. */
export const MAX_SEARCHED_BYTES = 256 * MIB

export const overTheLimit = (maxBytes: number): string => `larger than the limit of ${maxBytes / MIB} MiB`
