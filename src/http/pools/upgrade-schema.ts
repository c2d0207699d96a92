/** Defines the request and response schemas of the routes that the `kobe pool` commands use. */

import { type Static, Type } from '@sinclair/typebox'
import { choice, flag, object, optional, text } from '../../api/field.ts'
import { RevisionSchema } from '../../api/v1alpha1/pool-revisions.ts'
import { MAX_DIFF_OBJECTS } from '../../base/size-limits.ts'
import { array, count } from '../server/schema.ts'
import { PoolView } from './pool-schema.ts'

export const RevisionView = object(
  'One change of the spec hash or of the readiness gates.',
  {
    ...RevisionSchema.properties,
    changes: array('What changed, without values.', text('The path of a field, or the source.')),
    current: flag('Whether it is the current revision.'),
    stored: flag('Whether its template is stored, which an undo needs.'),
  },
  { title: 'PoolRevision' },
)
export type RevisionView = Static<typeof RevisionView>

export const UpgradeView = object(
  "The state of a pool's upgrade.",
  {
    name: text('Name of the pool.'),
    revision: optional(count('Number of the current revision; absent while the template cannot be read.')),
    template: optional(RevisionSchema.properties.template),
    gates: RevisionSchema.properties.gates,
    state: choice(['Progressing', 'Paused', 'Untried', 'Complete', 'Failed', 'Stalled'], 'The result so far.'),
    message: text('The progress, or the cause of a failure.'),
    reason: optional(text('Stable code of the cause, if the state is `Stalled`.')),
    changes: RevisionView.properties.changes,
    ...Type.Pick(PoolView, ['notice', 'undoTo', 'pinned', 'paused']).properties,
    reapplied: optional(text('Set if the current revision has brought back changes that were undone.')),
    ready: count('Members that can be leased now.'),
    floor: count('Ready members that an upgrade must leave.'),
    members: array(
      'The members by revision, newest first.',
      object('The members of one revision.', {
        revision: optional(count('Its number; absent if it is not in the history.')),
        ready: count('Members that can be leased now.'),
        leased: count('Members that are bound to a lease.'),
        creating: count('Members being created.'),
        withdrawn: count('Ready members that an undo or a pause keeps from leases.'),
      }),
    ),
    holders: array(
      'The outdated members that are leased.',
      object('One member.', {
        member: text('Its name.'),
        revision: optional(count('Its revision.')),
        lease: text('ID of its lease.'),
        holder: optional(text('Who holds it; only for your own leases, or with `view` under `leases`.')),
        expiresAt: optional(text('When the lease ends unless it is extended (RFC 3339).')),
      }),
    ),
  },
  { title: 'PoolUpgrade' },
)
export type UpgradeView = Static<typeof UpgradeView>

export const UndoBody = Type.Object(
  {
    to: optional(
      count(
        'The earlier revision from which the pool builds members instead of its spec. Default: the last working revision that differs from the current one. Repeating an undo without `to` changes nothing.',
      ),
    ),
    clear: optional(flag('Cancel the undo, so that the pool builds members from its spec again.')),
  },
  { additionalProperties: false },
)

export const CommandResult = object(
  'What the command has changed.',
  {
    name: text('Name of the pool.'),
    message: text('A sentence.'),
    warnings: array('What it cannot do, such as bringing back a moved image tag.', text('A sentence.')),
  },
  { title: 'PoolCommandResult' },
)
export type CommandResult = Static<typeof CommandResult>

export const CommandPreview = object(
  'What the command would do. Nothing was changed.',
  {
    ...CommandResult.properties,
    effects: array('What would happen to members and jobs.', text('A sentence.')),
    digest: text('Stands for the pool and the result. Pass it as `planDigest` to get only this result.'),
  },
  { title: 'PoolCommandPreview' },
)
export type CommandPreview = Static<typeof CommandPreview>

export const CommandQuery = Type.Object({
  planDigest: optional(
    text('The `digest` from the preview route. If the pool has changed since that preview, the request does nothing.', {
      maxLength: 64,
    }),
  ),
})

export const DiffBody = Type.Object({
  objects: array('ClusterPools and BootstrapConfigs.', Type.Record(Type.String(), Type.Unknown()), {
    minItems: 1,
    maxItems: MAX_DIFF_OBJECTS,
  }),
})

export const PoolDiff = object(
  'What applying the objects would do.',
  {
    pools: array(
      'The given pools, and those that use a given BootstrapConfig.',
      object('One pool.', {
        name: text('Name of the pool.'),
        rolls: flag('Whether its spec hash would change.'),
        changes: RevisionView.properties.changes,
        idle: count('Members that would be replaced right away.'),
        leased: count('Members that would be replaced when their leases end.'),
        estimateSeconds: optional(
          count('How long the idle members would take, if new ones start as fast as they did.'),
        ),
        notes: array('What else to know.', text('A sentence.')),
        warnings: optional(
          array(
            'Those of the notes that report a probable mistake, such as a setting without effect.',
            text('A sentence.'),
          ),
        ),
        problem: optional(text('Why no member could be made from the template.')),
      }),
    ),
  },
  { title: 'PoolDiff' },
)
export type PoolDiff = Static<typeof PoolDiff>
