/** JSON lines: to a file for `kobe up` (the screen belongs to the user), to stdout for `kobe operator`. */
import { resolve } from 'node:path'
import { pino } from 'pino'
import { ConfigError, type LogLevel, processEnv } from '../config.ts'
import type { Log } from '../kube/log.ts'

/** Names of fields that must never reach a log, whatever object is passed by mistake. */
const SECRET_FIELDS = [
  'token',
  'kubeconfig',
  'authorization',
  'clientKey',
  '*.token',
  '*.kubeconfig',
  '*.authorization',
  '*.clientKey',
]

/** Characters to buffer while the disk is full; further lines are dropped. */
const LONGEST_BACKLOG = 1 << 20

export interface OperatorLog {
  readonly log: Log
  /** Writes what is buffered. */
  flush(): void
}

/** `auditTo`: a file for the audit lines, or `off`. By default they are part of the log, at every level. */
export function createOperatorLog(
  level: LogLevel,
  file?: string,
  auditTo = processEnv()['KOBE_AUDIT_LOG'],
): OperatorLog {
  const main = openLog(level, file)
  const separate = auditTo && auditTo !== 'off' ? openAuditFile(auditTo) : undefined
  const auditLog = separate?.log ?? main.log.child({}, { level: auditTo === 'off' ? 'silent' : 'info' })
  return {
    // Child loggers inherit the property.
    log: Object.assign(main.log, { audit: (fields: object, message: string) => auditLog.info(fields, message) }),
    flush() {
      main.flush()
      separate?.flush()
    },
  }
}

function openAuditFile(file: string): OperatorLog {
  try {
    return openLog('info', resolve(file))
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error)
    throw new ConfigError(`cannot write to KOBE_AUDIT_LOG=${file} (${why}); name a writable file, or unset it`)
  }
}

function openLog(level: LogLevel, file: string | undefined) {
  const destination = pino.destination({
    ...(file === undefined ? { dest: 1 } : { dest: file, mkdir: true }),
    sync: true,
    maxLength: LONGEST_BACKLOG,
  })
  // A full disk must not crash the operator. The failed write is retried with the next line.
  destination.on('error', () => undefined)
  const log = pino(
    {
      level,
      base: null,
      timestamp: pino.stdTimeFunctions.isoTime,
      formatters: { level: (label) => ({ level: label }) },
      redact: { paths: SECRET_FIELDS, censor: '[redacted]' },
    },
    destination,
  )
  // An empty write retries the backlog once. flushSync would retry forever on a full disk, blocking the process.
  return { log, flush: () => destination.write('') }
}
