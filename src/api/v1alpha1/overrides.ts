/** Defines `spec.overrides` of a NodeOperation, which turns off individual safety rules for that operation. */
import type { Static } from '@sinclair/typebox'
import { flag, list, name, object, optional } from '../field.ts'

export const OverridesSchema = object(
  'Safety rules that this operation turns off. The plan and an Event name each one. A forced drain turns off none of them.',
  {
    acceptDamage: optional(
      flag(
        'Stop waiting for what earlier operations left behind: workloads with too few Ready pods, and failed hooks.',
      ),
    ),
    allowNoRoom: optional(flag('Evict pods even if they fit on no node.')),
    allowPendingPods: optional(
      flag(
        'Continue while pods that this operation evicted are missing, unschedulable, failing or not Ready, and while DaemonSets are not Ready on a restarted node.',
      ),
    ),
    allowTaints: optional(
      list(
        'Taints that a restart or an upgrade is meant to set on its nodes.',
        name('Key of a taint.', { maxLength: 317 }),
        {
          minItems: 1,
          maxItems: 64,
        },
      ),
    ),
    discardVolumes: optional(
      list(
        'PersistentVolumes whose only copy may be lost with its machine.',
        name('Name of a PersistentVolume.', { maxLength: 253 }),
        { minItems: 1, maxItems: 512 },
      ),
    ),
    ignoreLocks: optional(
      flag('For provider `reboot`: restart a node even while a package manager or a shutdown inhibitor holds a lock.'),
    ),
    skipHealthChecks: optional(
      list('Health checks of the cluster that need not pass.', name('Name of a health check.', { maxLength: 63 }), {
        minItems: 1,
        maxItems: 64,
      }),
    ),
  },
)
export type Overrides = Static<typeof OverridesSchema>
