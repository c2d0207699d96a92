import { Reason } from '../../api/v1alpha1/reasons.ts'
import type { Log } from '../../kube/log.ts'
import type { Output } from '../output.ts'

/**
 * Returns a log that also prints each warning of a member's start or setup once, such as writes that its storage has lost, or a field
 * of an addon that the cluster has dropped.
 */
export function printingSetupWarnings(log: Log, output: Output, printed = new Set<string>()): Log {
  return {
    debug: log.debug.bind(log),
    info: log.info.bind(log),
    error: log.error.bind(log),
    ...(log.audit && { audit: log.audit.bind(log) }),
    child: (fields) => printingSetupWarnings(log.child(fields), output, printed),
    warn(fields, message) {
      log.warn(fields, message)
      const isForUser = 'lostWrites' in fields || ('reason' in fields && fields.reason === Reason.SetupWarning)
      if (!isForUser || printed.has(message)) return
      printed.add(message)
      output.note(`kobe: warning: ${message}`)
    },
  }
}
