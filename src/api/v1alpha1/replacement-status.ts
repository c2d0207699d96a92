/**
 * Defines the record of the new machines that a rotation has requested from its provider. A rotation is a rollout that
 * replaces nodes. The record is stored before each request and outlives the operation. The next rotation can therefore
 * restore the size of a group that was left with a node too many or too few.
 */

import type { Static } from '@sinclair/typebox'
import { count, flag, list, name, object, optional, stringMap, text, timestamp } from '../field.ts'
import { NodeSettingsSchema } from './node-group.ts'
import { offerSchema } from './node-offer.ts'

const taints = (description: string) =>
  list(
    description,
    object('A taint.', { key: text('Its key.'), value: optional(text('Its value.')), effect: text('Its effect.') }),
  )

export const ReplacementSchema = object('A machine that Kobe creates in place of another.', {
  name: name('Name of the new machine.', { maxLength: 253 }),
  replaces: name('Name of the old machine.', { maxLength: 253 }),
  group: name('Name of the group.'),
  zone: optional(name('Zone of the old machine.')),
  settings: NodeSettingsSchema,
  kubernetesVersion: optional(name('Kubernetes version of the old machine.')),
  providerData: optional(stringMap('What the provider copies from the old machine, such as networks.')),
  labels: optional(stringMap('Labels to copy from the old node.')),
  taints: optional(taints('Taints of the old node. Kobe waits until no other taint keeps pods off the new node.')),
  offer: optional(offerSchema('What the old node offered. Kobe waits until the new node offers as much.')),
})

export const SurgeSchema = object('A scaling group that launches replacements.', {
  group: name('Name of the group.'),
  size: count('The size that the group returns to after the replacement.'),
  peak: count('The size to which the group was grown.'),
  grownByOthers: optional(
    flag('Whether somebody else has also added machines, so Kobe cannot tell which new ones are its own.'),
  ),
  startedAt: timestamp('Machines launched after this time count as replacements.'),
  taints: optional(
    taints("Taints of the group's old nodes. Kobe waits until no other taint keeps pods off a new node."),
  ),
  offer: optional(
    offerSchema("What one of the group's old nodes offered. Kobe waits until a new node offers as much."),
  ),
})

export const NeededLabelsSchema = list(
  'Labels that pods select and that replaced nodes had. If the new nodes lack one, Kobe expects later ones to lack it too.',
  object('One label.', {
    label: name('The label, as `key=value`.', { maxLength: 381 }),
    group: name('The node group.'),
    node: name('UID of a Node that had the label when Kobe began to replace it.', { maxLength: 64 }),
    since: timestamp('Nodes that have joined since this time count as new.'),
  }),
  { maxItems: 500 },
)

export type Replacement = Static<typeof ReplacementSchema>
export type Surge = Static<typeof SurgeSchema>
