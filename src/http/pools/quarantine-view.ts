/** A quarantined member on the wire. */
import { type Static, Type } from '@sinclair/typebox'
import type { ClusterInstance } from '../../api/v1alpha1/cluster-instance.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { isRetryPending, requestsOf } from '../../core/cleanup/quarantine.ts'

export const QuarantineView = Type.Object(
  {
    name: Type.String({ description: 'Name of the member.' }),
    pool: Type.Optional(Type.String({ description: 'Name of its pool.' })),
    lease: Type.Optional(Type.String({ description: 'The lease that last held it.' })),
    since: Type.Optional(Type.String({ description: 'When it was quarantined (RFC 3339).' })),
    reason: Type.String({
      description: '`still_present`, `retained`, `unverifiable`, or `manual` if its phase was set by hand.',
    }),
    subjects: Type.Array(Type.String(), { description: 'What is not proven gone, and why.' }),
    retries: Type.Integer({ description: 'Requested retries that failed.' }),
    pending: Type.Boolean({ description: 'A retry or release was requested and is not carried out yet.' }),
  },
  { description: 'A quarantined member.' },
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
