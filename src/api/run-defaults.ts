/** The defaults of the options of `kobe node maintain` and `kobe node retire`. */

export const RUN_DEFAULTS = { commandTimeout: '1h', nodeTimeout: '30m', settleTime: '90s', reboots: false } as const

export const ASK_TIMEOUT = '1m'
