/** Response schema of `GET /v1/pools/:name/explain`. */

import { type Static, Type } from '@sinclair/typebox'
import { SPEC_SOURCES, type SpecSource } from '../../core/pool/spec-hash.ts'
import { NoteView } from '../server/note-schema.ts'
import { NoticeView } from './pool-schema.ts'

const text = (description: string) => Type.String({ description })
const source = (description: string) =>
  Type.Unsafe<SpecSource>({ type: 'string', enum: [...SPEC_SOURCES], description })

const ChangeView = Type.Object(
  {
    source: source('Source of the spec hash.'),
    path: text('Where in the source, such as `cluster.version`.'),
    before: Type.Optional(Type.Unknown({ description: 'The value when the member was created.' })),
    after: Type.Optional(Type.Unknown({ description: "The pool's current value." })),
  },
  { description: 'One difference. Values that may contain secrets are omitted.' },
)

const MemberExplanationView = Type.Object(
  {
    name: text('Name of the ClusterInstance.'),
    phase: text('Phase of the member.'),
    specHash: Type.Optional(text('Spec hash at its creation.')),
    state: Type.Unsafe<'current' | 'drifted' | 'unknown'>({
      type: 'string',
      enum: ['current', 'drifted', 'unknown'],
      description: 'Whether it was built from the current template.',
    }),
    changedSources: Type.Array(source('Source of the spec hash.'), {
      description: 'Sources that differ from the current template; empty if unknown.',
    }),
    changes: Type.Array(ChangeView, {
      description: 'Changes to cluster, backend and resources since its creation.',
    }),
  },
  { description: 'One member.' },
)

export const PoolExplanation = Type.Object(
  {
    name: text('Name of the pool.'),
    specHash: Type.Optional(text('Spec hash of the current template; absent until the pool is first observed.')),
    sources: Type.Optional(
      Type.Object(
        {
          version: Type.Integer({ description: 'Version of the digest algorithm.', minimum: 1 }),
          spec: text("Digest of the pool's cluster template."),
          operator: text('Digest of the operator settings that affect members.'),
          bootstraps: text('Digest of the content of the BootstrapConfigs.'),
          workload: text('Digest of what the backend would create now.'),
        },
        { description: 'The sources of the spec hash.' },
      ),
    ),
    notice: Type.Optional(NoticeView),
    stalled: Type.Optional(
      Type.Object(
        { reason: text('Stable code.'), message: text('A sentence.') },
        { description: 'Why the pool cannot progress by itself; absent while it can.' },
      ),
    ),
    members: Type.Array(MemberExplanationView, { description: 'By number.' }),
    notes: Type.Array(NoteView, { description: "The planner's current notes on the pool." }),
  },
  { description: "The inputs of a pool's spec hash, and which members are outdated and why." },
)
export type PoolExplanation = Static<typeof PoolExplanation>
