/** Triggers and planner input for tests of the rotation state machine. */
import type { ConfigMap } from '../../../src/api/builtin/core.ts'
import { Label } from '../../../src/api/v1alpha1/labels.ts'
import type { RotationObserved } from '../../../src/core/nodes/rotation/model.ts'
import { aManagedCluster, aMember, CAN_RESTART, observedNodes } from './node-builders.ts'

export const aTrigger = (
  kind: string,
  data: Record<string, string> = {},
  metadata: Partial<ConfigMap['metadata']> = {},
): ConfigMap => ({
  metadata: {
    name: kind,
    namespace: 'kobe-system',
    uid: `u-${kind}`,
    resourceVersion: '1',
    labels: { [Label.trigger]: kind },
    ...metadata,
  },
  data: { clusterName: 'prod', ...data },
})

export const ON_V1 = { settings: { offering: 'small', image: 'v1' } }

/** Two healthy workers with image v1, in the zones a and b. */
export const observedRotation = (over: Partial<RotationObserved> = {}): RotationObserved => ({
  ...observedNodes([aMember('w1', { zone: 'a', machine: ON_V1 }), aMember('w2', { zone: 'b', machine: ON_V1 })]),
  cluster: aManagedCluster({ nodeGroups: [{ name: 'worker', type: 'worker', ...ON_V1 }] }),
  capabilities: { ...CAN_RESTART, replace: true },
  operations: [],
  triggers: [],
  earlierWaves: [],
  fleet: [],
  ...over,
})
