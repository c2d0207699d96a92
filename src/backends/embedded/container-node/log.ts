/** Provides the logger of Kobe's process in a member's container. Its output ends up in `/var/log/kobe.log`. */

import { errorMessage } from '../../../base/error-message.ts'
import type { Log } from '../../../kube/log.ts'
import { silentLog } from '../../../kube/log.ts'

const report = (fields: object, message: string): boolean =>
  process.stderr.write(`${message}: ${'err' in fields ? errorMessage(fields.err) : JSON.stringify(fields)}\n`)
export const log: Log = { ...silentLog, warn: report, error: report, child: () => log }

/** Prints the error and exits. The error is put on one line, because the start script reports the log's last line as the cause. */
export function fail(error: unknown): never {
  process.stderr.write(`${errorMessage(error).trim().replaceAll('\n', ' ')}\n`)
  process.exit(1)
}
