/**
 * Defines the response schemas of the pool and status routes, whose field names are in camelCase. The counts of members
 * by state are always present and never null.
 */

import { type Static, Type } from '@sinclair/typebox'
import { choice, flag, object, optional, text } from '../../api/field.ts'
import { POOL_PHASES } from '../../api/v1alpha1/phases.ts'
import { AttentionView } from '../server/attention.ts'
import { array, count } from '../server/schema.ts'

const PolicyView = object(
  "The pool's configuration.",
  {
    mode: choice(['fixed', 'autoscaled'], 'How the pool is sized.'),
    ttl: text('Default lease TTL.'),
    warmTarget: count('Members kept Ready now.'),
    ceiling: optional(count('Most members in any state, for both modes.')),
    maxClusters: optional(count('Maximum number of members; autoscaled pools.')),
    scaleUpThreshold: optional(count('Ready count at which the pool scales up ahead of demand; autoscaled pools.')),
    scaleDownAfter: optional(text('How long a surplus member stays idle; autoscaled pools.')),
    queueTimeout: optional(text('How long a lease may wait in the queue.')),
  },
  { title: 'PoolPolicy' },
)

const StalledView = object(
  'Why the pool cannot progress by itself; absent while it can.',
  {
    reason: text('Stable code.'),
    message: text('What has to be fixed.'),
  },
  { title: 'PoolStall' },
)

export const NoticeView = object(
  'Why the pool waits or fails, or which settings it ignores; absent when there is nothing to report.',
  { reason: text('Stable code.'), message: text('The cause, and what to do.') },
  { title: 'PoolNotice' },
)

export const ScheduleView = object(
  "The pool's schedule; absent if it has none.",
  {
    windows: array('One line for each window, and one for the other times.', text('A size, and when it applies.')),
    size: count('Members kept Ready now. It rises before a window opens.'),
    nextSize: optional(count('The size after the next change.')),
    nextChangeAt: optional(text('When the size changes next (RFC 3339).')),
    fillingFor: optional(text('Set while the pool fills ahead of a window: when that window opens (RFC 3339).')),
  },
  { title: 'PoolSchedule' },
)

export const ForecastView = object(
  "The pool's forecast; absent if it has none.",
  {
    servedAtOnce: text('The share of requests that it aims to serve without a wait.'),
    size: count('Members that it asks for now. The pool keeps its own size if that is larger.'),
    message: text('What that number rests on.'),
  },
  { title: 'PoolForecast' },
)

export const PoolView = object(
  'One pool.',
  {
    name: text('Name of the pool.'),
    phase: optional(choice(POOL_PHASES, 'Summary; absent before the first observation.')),
    ready: count('Members that are warm and free.'),
    leased: count('Members that are bound to a lease.'),
    creating: count('Members being created.'),
    recycling: count('Members that are being destroyed.'),
    unhealthy: count('Members that failed.'),
    quarantined: count('Members whose cleanup could not be proven.'),
    queueDepth: count('Pending leases.'),
    outdated: optional(count('Members made from an earlier template; absent when there are none.')),
    notice: optional(NoticeView),
    stalled: optional(StalledView),
    failing: optional(
      text('The last error, if three or more members of the current template have failed in a row with an error.'),
    ),
    backoff: optional(
      object('Set from a failure to create a member until one is Ready.', {
        failures: count('Members that have failed in a row.'),
        lastFailure: optional(text('Why the last one failed.')),
        nextAttemptAt: optional(text('When the pool tries again (RFC 3339). A past time means that it need not wait.')),
      }),
    ),
    revision: optional(count('Number of the current revision.')),
    failedUpgrade: optional(
      text('Why the upgrade has failed. The pool still serves leases, so this is not part of `stalled`.'),
    ),
    failedTemplate: optional(text("Why the current template counts as failed, also if it is the pool's first.")),
    undoTo: optional(count('While the current template has not worked: the revision that an undo returns to.')),
    unproven: optional(flag('An edit has not been read yet, or the pool waits for its template to work.')),
    untried: optional(
      flag('No member has tried the edited template, because the pool needs none or has no place for one.'),
    ),
    pinned: optional(text('Set after an undo: which revision the pool uses in place of its spec.')),
    paused: optional(text('Set during a pause: which revision the pool serves.')),
    schedule: optional(ScheduleView),
    forecast: optional(ForecastView),
    policy: PolicyView,
  },
  { title: 'Pool' },
)
export type PoolView = Static<typeof PoolView>

export const StatusView = object(
  "Server information and the caller's identity.",
  {
    version: text('Version of this server.'),
    auth: object('Authentication.', {
      methods: array(
        'What is accepted: by type, and for administrators also by policy.',
        object('One way to authenticate.', {
          type: text('`token`, `serviceAccount`, `cloudstack`, `oidc` or `ssh`.'),
          description: optional(text('Name of the AccessPolicy; for administrators only.')),
          audience: optional(text('For `ssh`: the namespace of signatures.')),
        }),
      ),
      sessions: array(
        'Empty for an anonymous caller.',
        object('The caller.', {
          method: text('How the caller authenticated.'),
          identity: text('Who the caller is.'),
          pools: Type.Array(text('Pattern of pool names.')),
          viewsOnlyTeam: optional(
            text('The name of its team, if the caller may view the leases of that team and of no other.'),
          ),
        }),
      ),
    }),
    pools: array(
      'Empty for an anonymous caller.',
      object('One pool the caller may use.', {
        name: text('Name.'),
        ready: count('Free members.'),
        leased: count('Leased members.'),
        creating: count('Members being created.'),
        total: count('All three.'),
      }),
    ),
    attention: optional(
      array('What needs a person, of what the caller may view; absent if nothing does.', AttentionView),
    ),
    notes: optional(
      array(
        'Problems for an administrator to check; absent if there are none.',
        object('One note.', { reason: text('Stable code.'), message: text('A sentence.') }),
      ),
    ),
  },
  { title: 'ServerStatus' },
)
export type StatusView = Static<typeof StatusView>
