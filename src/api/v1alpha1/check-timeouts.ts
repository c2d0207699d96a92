/**
 * Defines how long a node operation waits by default for a health check to pass again. The values have their own file
 * so that the CLI can show them without loading any schema.
 */

/** The default wait for a check with the role `Recovery`. It is long because rebuilding a storage volume can take an hour. */
export const DEFAULT_RECOVERY_TIMEOUT = '1h'

/** The default wait for a check of `kobe node maintain` that tests a single node. */
export const DEFAULT_NODE_CHECK_TIMEOUT = '5m'
