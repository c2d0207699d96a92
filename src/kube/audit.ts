/**
 * Writes the audit log, which has one line for each event, with the event's name in the field `audit`.
 * docs/reference/access.md describes the events.
 */
import type { Log } from './log.ts'

export type AuditEvent =
  | `lease.${'create' | 'extend' | 'keep' | 'inspect' | 'release' | 'revoke' | 'replace-token' | 'bound' | 'ended'}`
  | `cleanup.${'verified' | 'quarantined' | 'abandoned'}`
  | `quarantine.${'retry' | 'release'}`
  | `pool.${'pause' | 'resume' | 'restart' | 'undo'}`
  | 'receipt.acknowledge'
  | 'connect'
  | 'connect.open'
  | 'cluster.change'
  | 'request.refused'
  | 'refused.summary'

/** Writes one audit event to the log. `fields` must not contain credentials, query strings or lease metadata. */
export function audit(log: Log, event: AuditEvent, fields: object, message: string = event): void {
  const write = log.audit ?? log.info
  write.call(log, { audit: event, ...fields }, message)
}
