/** Converts the freezes and `spec.policy` of a ManagedCluster to the form in which the HTTP API returns them. */

import { type Static, Type } from '@sinclair/typebox'
import { choice, flag, object, optional, text } from '../../api/field.ts'
import type { ManagedCluster } from '../../api/v1alpha1/managed-cluster.ts'
import { ROTATIONS } from '../../api/v1alpha1/node-phases.ts'
import { FLEET_STATES, POLICY_MODES } from '../../api/v1alpha1/rotation-policy.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { hasPolicy } from '../../core/nodes/rotation/plan-policy.ts'
import { blockedWork } from '../../core/nodes/rotation/waiting.ts'
import { fleetOf, waveOf } from '../../core/nodes/schedule/waves.ts'
import { describeOpening } from '../../core/nodes/schedule/windows.ts'
import { freezeReason, rotationState } from '../../core/nodes/state/freeze.ts'
import { array } from '../server/schema.ts'

const PolicyView = object(
  'Present in automatic mode, with `policy.restarts` and in a fleet.',
  {
    mode: choice(POLICY_MODES, 'Whether drift starts operations.'),
    automaticRestarts: optional(flag('Set if nodes that request a restart get one, whatever the mode.')),
    fleet: optional(text('Value of the label `kobe.kunobi.ninja/fleet`.')),
    wave: Type.Integer({ description: 'Its wave in the fleet.' }),
    reason: optional(text('Stable reason code; absent until the current spec has been evaluated.')),
    message: optional(text('What is outdated, and what the next operation waits for.')),
    settledSince: optional(text('Since when the cluster has been up to date and healthy (RFC 3339).')),
    fleetState: optional(choice(FLEET_STATES, 'In a fleet: every state but `Healthy` counts against its limit.')),
    restarting: optional(flag('In a fleet: whether a restart is due or running.')),
    blocked: optional(text('If due work is blocked: since when, and by what.')),
    nextWindow: optional(text('When the next maintenance window opens (RFC 3339); absent while one is open.')),
    nextWindowText: optional(text('The same for display, also in the time zone of the window.')),
  },
  { title: 'ClusterPolicy' },
)

export const FreezeView = object(
  'A freeze object.',
  {
    name: text('Name of the ConfigMap.'),
    reason: text('Reason for the freeze.'),
    requestedBy: optional(text('Who requested it, if the object says so.')),
    since: optional(text('When it was created (RFC 3339).')),
  },
  { title: 'Freeze' },
)

export const RotationFields = Type.Object({
  frozen: optional(text('If the cluster is frozen: the reasons in `spec.policy.freeze` and in its freeze objects.')),
  freezes: optional(array('Its freeze objects.', FreezeView)),
  rotation: optional(choice(ROTATIONS, '`Rotate` while a rollout runs and nothing freezes it.')),
  policy: optional(PolicyView),
})

export function rotationFields(cluster: ManagedCluster): Static<typeof RotationFields> {
  const { status = {} } = cluster
  return omitUndefined({
    frozen: freezeReason(cluster, status.freezes ?? []),
    freezes: status.freezes?.length ? status.freezes : undefined,
    rotation: rotationState(cluster, status),
    policy: hasPolicy(cluster) ? policyView(cluster) : undefined,
  })
}

function policyView(cluster: ManagedCluster): Static<typeof PolicyView> {
  const { metadata, spec, status } = cluster
  const current = status?.policy?.observedGeneration === metadata.generation ? status?.policy : undefined
  const { reason, message, settledSince, fleetState, restarting, nextWindow } = current ?? {}
  const { mode = 'Manual' } = spec.policy
  return omitUndefined({
    mode,
    automaticRestarts: spec.policy.restarts?.enabled || undefined,
    fleet: fleetOf(cluster),
    wave: waveOf(cluster),
    reason,
    message,
    settledSince,
    fleetState,
    restarting,
    blocked: blockedWork(cluster)?.message,
    nextWindow,
    nextWindowText: nextWindow && describeOpening(spec.policy, Date.parse(nextWindow)),
  })
}
