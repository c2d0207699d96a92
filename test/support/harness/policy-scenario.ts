/** Runs the planner of automatic mode over time, without a server. */
import { Label } from '../../../src/api/v1alpha1/labels.ts'
import type { ManagedCluster, NodeSettings } from '../../../src/api/v1alpha1/managed-cluster.ts'
import type { NodeOperation, NodeOperationStatus } from '../../../src/api/v1alpha1/node-operation.ts'
import type { RotationPolicy } from '../../../src/api/v1alpha1/rotation-policy.ts'
import type { RotationObserved } from '../../../src/core/nodes/rotation/model.ts'
import { planRotation } from '../../../src/core/nodes/rotation/plan-rotation.ts'
import { aManagedCluster, aMember, aNodeOperation } from '../fixtures/node-builders.ts'
import { ON_V1, observedRotation } from '../fixtures/rotation-builders.ts'

const MINUTE = 60_000
export const NOON = Date.parse('2027-01-04T12:00:00Z')
export const NIGHTLY = { windows: [{ start: '22:00', end: '04:00' }] }
export const V2 = { image: 'v2' }

export const workers = (node = {}) =>
  ['w1', 'w2'].map((name) =>
    aMember(name, {
      machine: { ...ON_V1, createdAt: NOON - 600 * MINUTE },
      node: { kubeletVersion: 'v1.33.1', ...node },
    }),
  )

/** Feeds each plan's status and new operations into the next pass. */
export class Scenario {
  readonly cluster: ManagedCluster
  operations: NodeOperation[] = []
  facts: Partial<RotationObserved>
  now = NOON

  constructor(settings: NodeSettings, policy: RotationPolicy = {}, facts: Partial<RotationObserved> = {}) {
    this.cluster = aManagedCluster({
      nodeGroups: [{ name: 'worker', type: 'worker', settings }],
      policy: { mode: 'Automatic', ...policy },
    })
    this.cluster.metadata.labels = { [Label.fleet]: 'all' }
    this.facts = facts
  }

  plan() {
    const { cluster, operations } = this
    return planRotation(observedRotation({ cluster, operations, members: workers(), ...this.facts }), this.now)
  }

  apply({ status, actions }: ReturnType<typeof planRotation>): void {
    this.cluster.status = status
    for (const action of actions)
      if (action.kind === 'CreateOperation')
        this.operations.push(aNodeOperation(action.operation.spec, action.operation))
  }

  advance(minutes: number) {
    this.now += minutes * MINUTE
    for (let pass = 0; pass < 4; pass += 1) this.apply(this.plan())
    return this.cluster.status!.policy!
  }

  /** Ends the latest operation and returns the pause in minutes. */
  end(status: NodeOperationStatus): number {
    this.operations.at(-1)!.status = status
    return (Date.parse(this.advance(0).attempt!.retryAt!) - this.now) / MINUTE
  }
}

export function started(...args: ConstructorParameters<typeof Scenario>): Scenario {
  const scenario = new Scenario(...args)
  scenario.advance(0)
  return scenario
}
