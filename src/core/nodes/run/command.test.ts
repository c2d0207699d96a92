import { expect, test } from 'vitest'
import { MINUTE, T0 } from '../../../../test/support/fixtures/builders.ts'
import { aMember, heldNodes, upToDate } from '../../../../test/support/fixtures/node-builders.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { customResourceDefinitions } from '../../../api/v1alpha1/crds.ts'
import { renderCluster } from '../../maintain/record/run-objects.ts'
import { planNodeOperation } from '../cluster/plan-node-operation.ts'
import type { CommandFacts } from '../provider-facts.ts'
import { COMMAND_PROVIDER, commandTimeMs } from '../state/command.ts'

const { spec } = renderCluster({ nodeTimeout: '30m', commandTimeout: '2h', settleTime: '0s', reboots: false })
const at = (minutes: number): number => T0 + minutes * MINUTE
const member = (name: string, command: CommandFacts) =>
  aMember(name, { machine: { ...upToDate.machine, command, state: command.span ? 'Starting' : 'Running' } })

test.each<[CommandFacts, number, string]>([
  [{ stage: 'Running', span: { from: at(10) } }, 100, 'Changing'],
  [{ stage: 'Waiting', span: { from: at(10), to: at(100) } }, 119, 'Verifying'],
  [{ stage: 'Waiting', span: { from: at(10), to: at(100) } }, 120, 'Failed'],
  [{ stage: 'Due', leftOut: { reason: 'NeededByRun', message: 'Kobe is running on it' } }, 0, 'Skipped'],
])('with %j, a node of a batch that is %d minutes old is %s', (command, minutes, step) => {
  const batch = { startedAt: formatTimestamp(T0), group: 'workers', nodes: [{ name: 'w1', bootId: 'boot-1' }] }
  const held = heldNodes([member('w1', command), member('w2', { stage: 'Due' })], {
    operation: { restart: {} },
    lock: { batch },
  })
  const capabilities = { ...held.capabilities, commandLine: 'Maintain' as const }
  const { status } = planNodeOperation({ ...held, capabilities, cluster: { ...held.cluster, spec } }, at(minutes))
  expect(status.nodes).toMatchObject([{ name: 'w1', step }])
})

test('commands that overlap count once, and those of earlier batches not at all', () => {
  const spans = [{ from: 50 }, { from: 0, to: 5 }, { from: 10, to: 30 }, { from: 20, to: 40 }]
  const members = spans.map((span, index) => member(`w${index}`, { stage: 'Waiting', span }))
  expect(commandTimeMs(heldNodes(members), 8, 55)).toBe(35)
})

test('no ManagedCluster can choose the provider that runs commands', () => {
  const choices = JSON.stringify(customResourceDefinitions()).match(/"enum":\[[^\]]*"reboot"[^\]]*\]/g)
  expect(choices).toEqual([expect.not.stringContaining(COMMAND_PROVIDER)])
})
