import { Reason } from '../../api/v1alpha1/reasons.ts'
import type { Log } from '../../kube/log.ts'
import type { Output } from '../terminal/output.ts'

/**
 * Wraps a logger so that some warnings are also printed to the user, once each: problems in a member's start or setup
 * (such as lost writes, or an addon's field that the cluster dropped), settings that a pool ignores, and a version that
 * has ended. The last two are printed because a job's temporary pool is gone before anyone could read its status.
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
  if ((reason === Reason.SpecIgnored || reason === Reason.VersionEnded) && 'ClusterPool' in fields)
    return `pool ${String(fields.ClusterPool).split('/').at(-1)}: ${message}`
  return 'lostWrites' in fields || reason === Reason.SetupWarning ? message : undefined
}
