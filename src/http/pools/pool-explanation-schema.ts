/** Defines the response schema of `GET /v1/pools/:name/explain`. */

import { type Static, Type } from '@sinclair/typebox'
import { choice, object, optional, text } from '../../api/field.ts'
import { SPEC_SOURCES } from '../../core/pool/spec-hash.ts'
import { NoteView } from '../server/note-schema.ts'
import { array } from '../server/schema.ts'
import { ForecastView, NoticeView, ScheduleView } from './pool-schema.ts'

const source = (description: string) => choice(SPEC_SOURCES, description)

const ChangeView = object('One difference. Values that may contain secrets are omitted.', {
  source: source('Source of the spec hash.'),
  path: text('Where in the source, such as `cluster.version`.'),
  before: optional(Type.Unknown({ description: 'The value when the member was created.' })),
  after: optional(Type.Unknown({ description: "The pool's current value." })),
})

const MemberExplanationView = object('One member.', {
  name: text('Name of the ClusterInstance.'),
  phase: text('Phase of the member.'),
  specHash: optional(text('Spec hash at its creation.')),
  state: choice(['current', 'drifted', 'unknown'], 'Whether it was built from the current template.'),
  changedSources: array(
    'Sources that differ from the current template; empty if unknown.',
    source('Source of the spec hash.'),
  ),
  changes: array('Changes to cluster, backend and resources since its creation.', ChangeView),
})

export const PoolExplanation = object(
  "The inputs of a pool's spec hash, and which members are outdated and why.",
  {
    name: text('Name of the pool.'),
    specHash: optional(text('Spec hash of the current template; absent until the pool is first observed.')),
    sources: optional(
      object('The sources of the spec hash.', {
        version: Type.Integer({ description: 'Version of the digest algorithm.', minimum: 1 }),
        spec: text("Digest of the pool's cluster template."),
        operator: text('Digest of the operator settings that affect members.'),
        bootstraps: text('Digest of the content of the BootstrapConfigs.'),
        workload: text('Digest of what the backend would create now.'),
      }),
    ),
    notice: optional(NoticeView),
    schedule: optional(ScheduleView),
    forecast: optional(ForecastView),
    stalled: optional(
      object('Why the pool cannot progress by itself; absent while it can.', {
        reason: text('Stable code.'),
        message: text('A sentence.'),
      }),
    ),
    members: array('By number.', MemberExplanationView),
    notes: array("The planner's current notes on the pool.", NoteView),
  },
  { title: 'PoolExplanation' },
)
export type PoolExplanation = Static<typeof PoolExplanation>
