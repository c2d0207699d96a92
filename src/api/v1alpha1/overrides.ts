/** Defines `spec.overrides` of a NodeOperation, which turns off individual safety rules for that operation. */
import type { Static } from '@sinclair/typebox'
import { flag, list, name, object, optional } from '../field.ts'

export const OverridesSchema = object(
  'Safety rules that this operation turns off. The preview and an Event name each one. A forced drain still obeys these rules.',
  {
    acceptDamage: optional(
      flag('Continue even if earlier operations left workloads with too few Ready pods, or hooks that failed.'),
    ),
    allowLostResources: optional(
      list(
        'Extended resources, huge pages and devices that the change is meant to take away. The operation stops if a changed or new node offers less of any other.',
        name('Name of a resource, such as `nvidia.com/gpu`, or of the driver of ResourceSlices.', { maxLength: 317 }),
        { minItems: 1, maxItems: 64 },
      ),
    ),
    allowNoRoom: optional(
      flag(
        'Evict pods even if they fit on no node. Where a drained node returns, Kobe first waits up to five minutes for an autoscaler before it evicts the last Ready pod of a workload.',
      ),
    ),
    allowPendingPods: optional(
      flag(
        'Do not wait for the replacements of evicted pods, or for DaemonSet pods on a restarted node, to become Ready.',
      ),
    ),
    allowTaints: optional(
      list(
        'Taints that nodes may gain through the restart or upgrade. Any other new taint that keeps pods away stops the operation.',
        name('Key of a taint.', { maxLength: 317 }),
        {
          minItems: 1,
          maxItems: 64,
        },
      ),
    ),
    discardVolumes: optional(
      list(
        'The data that you accept to lose. Otherwise Kobe does not remove the only copy of a volume, or move a pod away from it.',
        name(
          'The name of a PersistentVolume, or the `namespace/name` of a StatefulSet for its `hostPath` folders and `emptyDir` volumes.',
          {
            maxLength: 317,
          },
        ),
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
