import { Reason } from '../../api/v1alpha1/reasons.ts'
import type { Log } from '../../kube/log.ts'
import type { Output } from '../terminal/output.ts'

/**
 * Returns a log that also prints each warning of a member's start or setup once, such as writes that its storage has lost, or a field
 * of an addon that the cluster has dropped. It also prints the settings that a pool ignores, because the pool of a job ends with the
 * job, and nobody could read its notice.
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
      const warning = warningOf(fields, message)
      if (warning === undefined || printed.has(warning)) return
      printed.add(warning)
      output.note(`kobe: warning: ${warning}`)
    },
  }
}

function warningOf(fields: object, message: string): string | undefined {
  const reason = 'reason' in fields ? fields.reason : undefined
  if (reason === Reason.SpecIgnored && 'ClusterPool' in fields)
    return `pool ${String(fields.ClusterPool).split('/').at(-1)}: ${message}`
  return 'lostWrites' in fields || reason === Reason.SetupWarning ? message : undefined
}
