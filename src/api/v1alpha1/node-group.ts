/** The node groups of a ManagedCluster and their desired settings. */

import { type Static, Type } from '@sinclair/typebox'
import {
  choice,
  count,
  DNS_LABEL,
  defaulted,
  duration,
  keyedList,
  list,
  name,
  object,
  optional,
  stringMap,
  withRules,
} from '../field.ts'

export const NODE_TYPES = ['control', 'worker', 'etcd'] as const
export type NodeType = (typeof NODE_TYPES)[number]

/** The pattern of a string that holds a whole number of at least 1, or a percentage from 1% to 100%. */
const AMOUNT = '^([1-9][0-9]{0,4}|([1-9][0-9]?|100)%)$'

/** Declares a field for a number of nodes or a percentage of a node group, such as `2` or `10%`. */
export const amount = (description: string) =>
  Type.Unsafe<number | string>({
    'x-kubernetes-int-or-string': true,
    anyOf: [{ type: 'integer' }, { type: 'string' }],
    minimum: 1,
    pattern: AMOUNT,
    maxLength: 5,
    description,
  })

export const MAX_SELECTED_NAMES = 512
const NAMES = { maxItems: MAX_SELECTED_NAMES }

export const NodeSelectorSchema = object('Selects the nodes that match all given criteria.', {
  matchLabels: optional(stringMap('Labels the Node must have.')),
  zones: optional(list('The machine must be in one of these zones.', name('One zone.'), { maxItems: 64 })),
  names: optional(list('The Node or machine must have one of these names.', name('One name.'), NAMES)),
})

export const NodeSettingsSchema = object(
  'Desired settings for every node in the group. Omitted settings are unchanged.',
  {
    offering: optional(name("Machine size, in the provider's terms.", { maxLength: 256 })),
    rootDiskSizeGB: optional(
      count('Size of the root disk in GB. Smaller disks grow to it, and no disk shrinks.', { minimum: 1 }),
    ),
    affinityGroups: optional(
      list(
        "The complete list of the machine's affinity groups, which control its placement on hosts. Do not list CloudStack groups of type ExplicitDedication, because Kobe always keeps them.",
        name('One group.', { maxLength: 256 }),
        { maxItems: 64 },
      ),
    ),
    image: optional(
      name('Image of the machine. To change the image, Kobe must replace the machine.', { maxLength: 512 }),
    ),
  },
)

const NodeGroupSchema = withRules(
  object('Nodes of one type with the same settings.', {
    name: name('Name of the group.', { pattern: DNS_LABEL, maxLength: 63 }),
    type: choice(NODE_TYPES, 'Role of the nodes. `etcd` means external etcd machines, which have no Node.'),
    selector: defaulted(NodeSelectorSchema, {}),
    settings: defaulted(NodeSettingsSchema, {}),
    maxUnavailable: defaulted(
      amount(
        'Maximum nodes unavailable at once, for any reason: a number or a percentage (`10%`, rounded down, at least 1). Control and etcd nodes always go one at a time.',
      ),
      1,
    ),
  }),
  [
    {
      rule: "self.type == 'worker' || type(self.maxUnavailable) == int && self.maxUnavailable == 1",
      message: 'maxUnavailable of control and etcd nodes is 1: more at a time would put the quorum at risk',
      reason: 'FieldValueForbidden',
      fieldPath: '.maxUnavailable',
    },
    {
      rule: "self.type != 'etcd' || !has(self.selector.matchLabels)",
      message: 'machines of an external etcd have no Node and so no labels: select them by zones or names',
      reason: 'FieldValueForbidden',
      fieldPath: '.selector',
    },
  ],
)

export const NodeGroupsSchema = keyedList(
  'The node groups. A node belongs to the first group that matches; unmatched nodes are left alone.',
  NodeGroupSchema,
  ['name'],
  { minItems: 1, maxItems: 64 },
)

export type NodeSelector = Static<typeof NodeSelectorSchema>
export type NodeSettings = Static<typeof NodeSettingsSchema>
export type NodeGroup = Static<typeof NodeGroupSchema>

export const DEFAULT_DEAD_AFTER = '10m'

export const RepairSchema = object('How operations treat nodes that are not Ready.', {
  deadAfter: optional(
    duration(
      `A node that has not been Ready for this long counts as dead. Kobe replaces or removes it without waiting for other nodes to be healthy. Default: ${DEFAULT_DEAD_AFTER}.`,
    ),
  ),
  unreadyWorkers: optional(
    choice(
      ['BlockAll', 'CountInGroup'] as const,
      "`BlockAll` (default): a worker that is not Ready stops Kobe from taking down any healthy node. `CountInGroup`: such a worker only counts against its group's `maxUnavailable`.",
    ),
  ),
})
