/** Response schemas of the pool and status routes (camelCase). Counters are always present and never null. */
import { type Static, Type } from '@sinclair/typebox'
import { POOL_PHASES } from '../../api/v1alpha1/phases.ts'

const text = (description: string) => Type.String({ description })
const count = (description: string) => Type.Integer({ description, minimum: 0 })

const PolicyView = Type.Object(
  {
    mode: Type.Unsafe<'fixed' | 'autoscaled'>({
      type: 'string',
      enum: ['fixed', 'autoscaled'],
      description: 'How the pool is sized.',
    }),
    ttl: text('Default lease TTL.'),
    warmTarget: count('Members kept Ready.'),
    ceiling: Type.Optional(count('Most members in any state, for both modes.')),
    maxClusters: Type.Optional(count('Maximum number of members; autoscaled pools.')),
    scaleUpThreshold: Type.Optional(
      count('Ready count at which the pool scales up ahead of demand; autoscaled pools.'),
    ),
    scaleDownAfter: Type.Optional(text('How long a surplus member stays idle; autoscaled pools.')),
    queueTimeout: Type.Optional(text('How long a lease may wait in the queue.')),
  },
  { description: "The pool's configuration." },
)

const StalledView = Type.Object(
  { reason: text('Stable code.'), message: text('What has to be fixed.') },
  { description: 'Why the pool cannot progress by itself; absent while it can.' },
)

export const NoticeView = Type.Object(
  { reason: text('Stable code.'), message: text('The cause, and what to do.') },
  { description: 'Why the pool waits or fails, or which settings it ignores; absent when there is nothing to report.' },
)

export const PoolView = Type.Object(
  {
    name: text('Name of the pool.'),
    phase: Type.Optional(
      Type.Unsafe<string>({
        type: 'string',
        enum: [...POOL_PHASES],
        description: 'Summary; absent before the first observation.',
      }),
    ),
    ready: count('Members that are warm and free.'),
    leased: count('Members that are bound to a lease.'),
    creating: count('Members being created.'),
    recycling: count('Members that are being destroyed.'),
    unhealthy: count('Members that failed.'),
    quarantined: count('Members whose cleanup could not be proven.'),
    queueDepth: count('Pending leases.'),
    outdated: Type.Optional(count('Members made from an earlier template; absent when there are none.')),
    notice: Type.Optional(NoticeView),
    stalled: Type.Optional(StalledView),
    policy: PolicyView,
  },
  { description: 'One pool.' },
)
export type PoolView = Static<typeof PoolView>

export const StatusView = Type.Object(
  {
    version: text('Version of this server.'),
    auth: Type.Object(
      {
        methods: Type.Array(
          Type.Object(
            {
              type: text('`token`, `serviceAccount`, `cloudstack`, `oidc` or `ssh`.'),
              description: Type.Optional(text('Name of the AccessPolicy; for administrators only.')),
            },
            { description: 'One way to authenticate.' },
          ),
          { description: 'What is accepted: by type, and for administrators also by policy.' },
        ),
        sessions: Type.Array(
          Type.Object(
            {
              method: text('How the caller authenticated.'),
              identity: text('Who the caller is.'),
              pools: Type.Array(text('Pattern of pool names.')),
            },
            { description: 'The caller.' },
          ),
          { description: 'Empty for an anonymous caller.' },
        ),
      },
      { description: 'Authentication.' },
    ),
    pools: Type.Array(
      Type.Object(
        {
          name: text('Name.'),
          ready: count('Free members.'),
          leased: count('Leased members.'),
          creating: count('Members being created.'),
          total: count('All three.'),
        },
        { description: 'One pool the caller may use.' },
      ),
      { description: 'Empty for an anonymous caller.' },
    ),
    notes: Type.Optional(
      Type.Array(
        Type.Object({ reason: text('Stable code.'), message: text('A sentence.') }, { description: 'One note.' }),
        {
          description: 'Problems for an administrator to check; absent if there are none.',
        },
      ),
    ),
  },
  { description: "Server information and the caller's identity." },
)
export type StatusView = Static<typeof StatusView>
