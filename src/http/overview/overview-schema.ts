/**
 * Defines the request and response schemas of `/v1/overview`, whose field names are in camelCase. Items are kept small,
 * because a client may have thousands of them.
 */

import { type Static, Type } from '@sinclair/typebox'
import { choice, flag, object, optional, text } from '../../api/field.ts'
import { CLUSTER_VERBS } from '../../api/v1alpha1/access-policy.ts'
import { LEASE_PHASES } from '../../api/v1alpha1/phases.ts'
import { ClusterView, Unread } from '../clusters/cluster-schema.ts'
import { JobView } from '../leases/lease-schema.ts'
import { OperationView } from '../operations/operation-schema.ts'
import { PoolView } from '../pools/pool-schema.ts'
import { AttentionView } from '../server/attention.ts'
import { NoteView } from '../server/note-schema.ts'
import { array, count } from '../server/schema.ts'

const may = <const Verbs extends readonly [string, ...string[]]>(verbs: Verbs) =>
  array('What the caller may do with it.', choice(verbs, 'One verb.'))

const PoolItem = object('One pool.', {
  ...PoolView.properties,
  backend: text('Type of its backend.'),
  version: text('Kubernetes version of the revision that it serves.'),
  limit: count('The most members that it may have.'),
  pods: choice(['real', 'simulated', 'none'], 'Whether pods run in its members.'),
  addons: array(
    'What new members get, in order.',
    text("An addon's name, with the name and version of a chart from a repository."),
  ),
  floor: count('Ready members that an upgrade must leave.'),
  windowInForce: optional(count('The index in `schedule.windows` of the line that applies now.')),
  notes: array("The planner's current notes, one for each reason.", NoteView),
  may: may(['lease', 'undo', 'pause', 'resume']),
})

const MemberItem = object('One member of a pool.', {
  name: text('Name of the ClusterInstance.'),
  pool: text('Name of its pool.'),
  state: choice(
    ['creating', 'ready', 'leased', 'recycling', 'unhealthy', 'quarantined'],
    'The counter of the pool that includes it.',
  ),
  revision: optional(count('Number of its revision; absent if that is not in the history.')),
  outdated: optional(flag('It was made from an earlier template.')),
  since: text('When it entered its phase (RFC 3339).'),
  message: optional(text('What delays it, or why it failed.')),
})

const LeaseItem = object('One lease.', {
  name: text('Id of the lease.'),
  pool: text('Name of its pool.'),
  phase: choice(LEASE_PHASES, 'Lifecycle phase of the lease.'),
  job: optional(JobView),
  holder: text('Identity of the requester.'),
  alias: optional(text('The alias, if there is one.')),
  team: optional(text("The holder's team, if its AccessPolicy rule names one.")),
  from: optional(text('Id of the lease that it was forked from.')),
  verified: optional(flag('Its cleanup mode is `VerifiedDestroy`.')),
  member: optional(text('Name of the cluster, once bound.')),
  url: optional(text("While Bound: where the cluster's Ingresses are served.")),
  createdAt: optional(text('When it was requested (RFC 3339).')),
  boundAt: optional(text('When it was bound (RFC 3339).')),
  expiresAt: optional(text('When it ends unless it is extended (RFC 3339).')),
  kept: optional(flag('Its holder has left the cluster for inspection after a failure.')),
  queuePosition: optional(count('Place in the queue, 1 being next.')),
  ready: optional(flag('While Bound: false when the cluster is down.')),
  message: optional(text('Why it waits, why its cluster is not ready, or why it has ended.')),
  endedUnasked: optional(flag('It has ended, and its holder did not release it.')),
  own: flag('Whether the caller holds it.'),
  extensionsLeft: optional(count('How often the caller may still extend it.')),
  may: may(['use', 'extend', 'fork', 'release']),
})

const ClusterItem = object('One managed cluster.', { ...ClusterView.properties, may: may(CLUSTER_VERBS) })

const OperationItem = object('One operation.', {
  ...Type.Omit(OperationView, ['etaMs']).properties,
  may: may(['cancel', 'stopWaiting', 'resume', 'goBack']),
})

const NodeItem = object('One node.', {
  name: text('Node name, or the machine name if it has no Node.'),
  group: text('Name of its group.'),
  zone: optional(text('Zone of its machine.')),
  ready: optional(flag('Whether its Node is Ready; absent if it has no Node or the cluster is unreachable.')),
  machine: optional(text('State of its machine, unless the machine is running and its Node is Ready.')),
  replaces: optional(text('For an extra machine of a rotation: the node that it replaces, while that still exists.')),
  cordoned: optional(flag('Whether it is cordoned.')),
  outdated: optional(text('Why a rollout would restart it; absent if it is up to date.')),
  unread: optional(Unread),
})

const EventItem = object('One Event.', {
  name: text('Name of the Event.'),
  at: text('When it last happened (RFC 3339).'),
  kind: text('Kind of the object that it is about.'),
  about: text('Name of that object.'),
  pool: optional(text('The pool that the object belongs to.')),
  cluster: optional(text('The managed cluster that the object belongs to.')),
  reason: text('Stable code.'),
  message: text('A sentence.'),
  warning: flag('Whether it needs attention.'),
  count: count('How often it happened.'),
})

export const MAX_EVENTS = 300

export const Overview = object(
  'The requested collections, limited to what the caller may see. Items are in no order.',
  {
    attention: optional(array('What needs a person.', AttentionView)),
    pools: optional(array('The pools that you may use.', PoolItem)),
    members: optional(array('Their members.', MemberItem)),
    leases: optional(array("Your leases, and with `view` under `leases` everybody's in your pools.", LeaseItem)),
    clusters: optional(array('The clusters that you may view.', ClusterItem)),
    operations: optional(array('Their operations.', OperationItem)),
    nodes: optional(array('The nodes of `cluster`.', NodeItem)),
    events: optional(array(`The newest ${MAX_EVENTS} Events about the objects above.`, EventItem)),
  },
  { title: 'Overview' },
)
export type Overview = Static<typeof Overview>
export type Collection = keyof Overview
export type Item<C extends Collection> = NonNullable<Overview[C]>[number]

const NAME = `(${Object.keys(Overview.properties).join('|')})`

export const OverviewQuery = Type.Object({
  collections: text(`Comma-separated names out of ${Object.keys(Overview.properties).join(', ')}.`, {
    pattern: `^${NAME}(,${NAME})*$`,
    maxLength: 100,
  }),
  cluster: optional(
    text('Only the `events` of this cluster. The collection `nodes` is empty unless you name a cluster.', {
      maxLength: 253,
    }),
  ),
  warnings: optional(choice(['true', 'false'], 'Only the `events` that are warnings.')),
  filter: optional(
    text(
      'Only the `events` that contain each of these words. Put `!` before a word to exclude the events that contain it.',
      { maxLength: 200 },
    ),
  ),
  pool: optional(text('Only the `events` of this pool.', { maxLength: 253 })),
})
export type OverviewQuery = Static<typeof OverviewQuery>
