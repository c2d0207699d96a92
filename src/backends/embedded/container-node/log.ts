/** What Kobe's process in a member writes to `/var/log/kobe.log`. */

import { errorMessage } from '../../../base/error-message.ts'
import type { Log } from '../../../kube/log.ts'
import { silentLog } from '../../../kube/log.ts'

const report = (fields: object, message: string): boolean =>
  process.stderr.write(`${message}: ${'err' in fields ? errorMessage(fields.err) : JSON.stringify(fields)}\n`)
export const log: Log = { ...silentLog, warn: report, error: report, child: () => log }

/** The start script passes the last line on as the cause. */
export function fail(error: unknown): never {
  process.stderr.write(`${errorMessage(error).trim().replaceAll('\n', ' ')}\n`)
  process.exit(1)
}
