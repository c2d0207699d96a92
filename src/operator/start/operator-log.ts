/** The operator logs JSON lines: to a file for `kobe up`, which needs the terminal, and to stdout for `kobe operator`. */

import { chmodSync, existsSync, renameSync, statSync } from 'node:fs'
import { resolve } from 'node:path'
import { type DestinationStream, pino } from 'pino'
import { errorMessage } from '../../base/error-message.ts'
import { ConfigError, type LogLevel, processEnv } from '../../config.ts'
import type { Log } from '../../kube/log.ts'

/** The fields that are redacted in a log line, at its top level and one level below, in case a credential is logged by mistake. */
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

/** The number of characters that are buffered while the disk is full. Further lines are dropped. */
const MAX_BACKLOG_LENGTH = 1 << 20

/** The size at which the log is rotated. It is limited because the log shares its disk with the embedded host's database. */
const MAX_FILE_SIZE = 20 << 20
const OLDER_FILES = 4
/** Only the owner may read the log, because audit lines contain user names and addresses. */
const OWNER_ONLY = 0o600

type Destination = ReturnType<typeof pino.destination>

export interface OperatorLog {
  readonly log: Log
  /** Tries once to write the buffered lines. */
  flush(): void
}

/**
 * Creates the operator's log. `auditTo` is a separate file for the audit lines, or `off`. By default, audit lines go to
 * the main log, whatever its level.
 */
export function createOperatorLog(
  level: LogLevel,
  file?: string,
  auditTo = processEnv()['KOBE_AUDIT_LOG'],
): OperatorLog {
  const main = openLog(level, file, file === undefined ? undefined : (destination) => rotating(destination, file))
  const separate = auditTo && auditTo !== 'off' ? openAuditFile(auditTo) : undefined
  const auditLog = separate?.log ?? main.log.child({}, { level: auditTo === 'off' ? 'silent' : 'info' })
  return {
    // `audit` is set on the logger itself, so that child loggers inherit it.
    log: Object.assign(main.log, { audit: (fields: object, message: string) => auditLog.info(fields, message) }),
    flush() {
      main.flush()
      separate?.flush()
    },
  }
}

/** Returns the file that `KOBE_AUDIT_LOG` names, if any. */
export function auditFile(): string | undefined {
  const file = processEnv()['KOBE_AUDIT_LOG']
  return file && file !== 'off' ? resolve(file) : undefined
}

function openAuditFile(file: string): OperatorLog {
  try {
    return openLog('info', resolve(file))
  } catch (error) {
    const why = errorMessage(error)
    throw new ConfigError(`cannot write to KOBE_AUDIT_LOG=${file} (${why}); name a writable file, or unset it`)
  }
}

function openLog(level: LogLevel, file: string | undefined, wrap?: (destination: Destination) => DestinationStream) {
  const destination = pino.destination({
    ...(file === undefined ? { dest: 1 } : { dest: file, mkdir: true, mode: OWNER_ONLY }),
    sync: true,
    maxLength: MAX_BACKLOG_LENGTH,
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
    wrap?.(destination) ?? destination,
  )
  // An empty write retries the backlog once. flushSync would retry forever on a full disk, blocking the process.
  return { log, flush: () => destination.write('') }
}

function rotating(destination: Destination, file: string): DestinationStream {
  const found = statSync(file)
  // Do not chmod or rotate a link to a device, such as /dev/stdout.
  if (!found.isFile()) return destination
  if (found.uid === process.getuid?.()) chmodSync(file, OWNER_ONLY)
  let { size } = found
  return {
    write(line) {
      if (size >= MAX_FILE_SIZE) {
        size = 0
        rotate(destination, file)
      }
      size += Buffer.byteLength(line)
      destination.write(line)
    },
  }
}

function rotate(destination: Destination, file: string): void {
  try {
    for (let age = OLDER_FILES; age > 0; age -= 1) {
      const newer = age === 1 ? file : `${file}.${age - 1}`
      if (existsSync(newer)) renameSync(newer, `${file}.${age}`)
    }
    destination.reopen()
  } catch (error) {
    const line = { level: 'error', time: new Date().toISOString(), err: String(error), msg: 'cannot rotate the log' }
    destination.write(`${JSON.stringify(line)}\n`)
  }
}
