import { expect, test } from 'vitest'
import { aBinding, aLease, aReady } from '../../../test/support/fixtures/builders.ts'
import { placementPod } from '../../../test/support/fixtures/placement.ts'
import { Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import { DEFAULT_DRAIN_POLICY } from './model.ts'
import { type PreviewInput, previewDrain } from './preview.ts'

const member = aReady()
const { name, uid } = member.metadata
const budget = (app: string, labels: Record<string, string>) => ({
  metadata: { name: app, namespace: 'default', uid: app, labels },
  spec: { selector: { matchLabels: { app } } },
  status: { disruptionsAllowed: 0, expectedPods: 1, desiredHealthy: 1 },
})

function messages(leases: NonNullable<PreviewInput['leases']>): string[] | undefined {
  const own = { [Label.managedBy]: OPERATOR_NAME, [Label.cluster]: name, [Label.instanceUid]: uid }
  const pods = [placementPod('server', 'n1'), placementPod('web', 'n1')]
  const budgets = [budget('server', own), budget('web', {})]
  const input = { nodes: ['n1'], pods, budgets, daemonSets: new Set<string>(), policy: DEFAULT_DRAIN_POLICY, leases }
  return previewDrain(input, 0)[0]?.findings.map(({ message }) => message)
}

test("a member's budget is explained by its lease, and other budgets as before", () => {
  const lease = aLease({ phase: 'Bound', binding: aBinding(member), expiresAt: '2026-03-01T12:00:00Z' })
  expect(messages([aLease({ name: 'other' }), lease])).toEqual([
    `budget default/server allows no eviction of default/server: it protects the pool member ${name} for lease lease-1 of alice, which expires at 2026-03-01T12:00:00Z: wait for that, or have the lease released`,
    'budget default/web never allows an eviction of default/web: raise the replicas or relax it, or annotate the Deployment with kobe.kunobi.ninja/start-first=true',
  ])
})

test('the member of another installation is named without a lease', () => {
  expect(messages([])?.[0]).toContain(`protects the pool member ${name} while it is leased`)
})
