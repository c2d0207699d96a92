/** Converts a quarantined member, whose cleanup could not be proven, to the form in which the HTTP API returns it. */

import { type Static, Type } from '@sinclair/typebox'
import { flag, object, optional, text } from '../../api/field.ts'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { isRetryPending, requestsOf } from '../../core/cleanup/quarantine.ts'
import { array } from '../server/schema.ts'

export const QuarantineView = object(
  'A quarantined member.',
  {
    name: text('Name of the member.'),
    pool: optional(text('Name of its pool.')),
    lease: optional(text('The lease that last held it.')),
    since: optional(text('When it was quarantined (RFC 3339).')),
    reason: text('`still_present`, `retained`, `unverifiable`, or `manual` if its phase was set by hand.'),
    subjects: array('What is not proven gone, and why.', Type.String()),
    retries: Type.Integer({ description: 'Requested retries that failed.' }),
    pending: flag('A retry or release was requested and is not carried out yet.'),
  },
  { title: 'QuarantinedMember' },
)
export type QuarantineView = Static<typeof QuarantineView>

export function quarantineView(instance: ClusterInstance): QuarantineView {
  const { quarantine, binding, stateSince } = instance.status ?? {}
  return omitUndefined({
    name: instance.metadata.name,
    pool: instance.spec.poolRef?.name,
    lease: binding?.lease.name,
    since: quarantine?.since ?? stateSince,
    reason: quarantine?.reason ?? 'manual',
    subjects: quarantine?.subjects ?? [],
    retries: quarantine?.retries ?? 0,
    pending: isRetryPending(instance) || requestsOf(instance).release !== undefined,
  })
}
