/** The fields of a NodeOperation that say which nodes a rollout restarts, and in which order. */
import type { Static } from '@sinclair/typebox'
import { choice, list, name, object, optional } from '../field.ts'

const SIGNALS = { maxItems: 16 }
const KEY = { maxLength: 317, pattern: '^[A-Za-z0-9][-A-Za-z0-9_./]*$' }

export const OrderBySchema = name(
  'For a Rollout or an Upgrade: the key of a Node label. The nodes of a group are taken in the order of its values, and no batch spans two values.',
  KEY,
)

export const RestartSchema = object('For a Rollout: also restart nodes whose settings are up to date.', {
  when: optional(
    choice(
      ['Always', 'Required'] as const,
      '`Always` (default): every selected node. `Required`: only nodes that request a restart, through their provider (a marker file), the condition `RebootRequired` or the annotation `kobe.kunobi.ninja/restart-required`.',
    ),
  ),
  conditions: optional(
    list(
      'With `Required`: further Node conditions that request a restart when True.',
      name('Condition type.', KEY),
      SIGNALS,
    ),
  ),
  annotations: optional(
    list(
      'With `Required`: further Node annotations that request a restart, unless their value is `false`.',
      name('Annotation key.', KEY),
      SIGNALS,
    ),
  ),
  id: optional(
    name(
      'An ID that is recorded on each restarted Node. Nodes that already have this ID are skipped, so reusing it resumes an interrupted restart. Default: the UID of the operation.',
      { ...KEY, maxLength: 63 },
    ),
  ),
})
export type RestartRequest = Static<typeof RestartSchema>
