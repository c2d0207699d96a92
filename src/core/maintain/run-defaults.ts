/** The defaults of a run's options. The help loads this file, so it imports nothing. */

export const RUN_DEFAULTS = { commandTimeout: '1h', nodeTimeout: '30m', settleTime: '90s', reboots: false } as const

export const ASK_TIMEOUT = '1m'
