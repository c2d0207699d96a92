/** What the result of an operation says about a cause, and about outages that are none. */

import { describe, expect, test } from 'vitest'
import { SERVICES } from '../../../src/api/builtin/core.ts'
import { PODS } from '../../../src/api/builtin/pod.ts'
import type { Cell } from '../../support/safeguards/cell.ts'
import { deployment, type Hazard } from '../../support/safeguards/hazard.ts'
import { runCell } from '../../support/safeguards/run-cell.ts'
import { WAYS } from '../../support/safeguards/ways.ts'

describe.each([
  ['maintain', '--drain-timeout', '--node-timeout'],
  ['rollout', 'spec.drain.timeout', 'spec.nodeTimeout'],
  ['rotate', 'spec.drain.timeout', 'spec.nodeTimeout'],
  ['scale', 'spec.drain.timeout', 'spec.nodeTimeout'],
] as const)('a drain that fails under %s', (way, drainLimit, nodeLimit) => {
  test.each([
    ['30s', drainLimit],
    ['10m', nodeLimit],
  ])('with a drain timeout of %s names its cause and the limit %s', async (drainTimeout, limit) => {
    const hazard: Hazard = {
      chosen: 1,
      bystanders: 1,
      apps: [deployment('web', 1, { budget: { name: 'web', spec: { maxUnavailable: 0 } } })],
      settings: { drainTimeout, nodeTimeout: '1m' },
      expects: () => ({ ends: 'stops', names: [/^BudgetExhausted$/, new RegExp(`the time of ${limit} is over`)] }),
    }
    expect((await runCell(hazard, WAYS[way])).findings).toEqual([])
  })
})

function createDatabasePod({ api }: Cell, name: string) {
  const owner = { apiVersion: 'example.com/v1', kind: 'Database', name: 'db', uid: 'db', controller: true }
  const metadata = { name, namespace: 'default', labels: { app: 'db' }, ownerReferences: [owner] }
  return api.create(PODS, { metadata, spec: { nodeName: 'worker-3', containers: [{ name: 'db', image: 'db' }] } })
}

/** Somebody deletes the only pod of another operator's workload, on a node that Kobe does not touch. */
const stoppedDatabase = (isReplaced: boolean, expected: Partial<ReturnType<Hazard['expects']>>): Hazard => ({
  bystanders: 1,
  apps: [deployment('web', 2)],
  async begin(cell) {
    const spec = { selector: { app: 'db' }, ports: [{ port: 5432 }] }
    cell.api.create(SERVICES, { metadata: { name: 'db', namespace: 'default' }, spec })
    const { metadata } = createDatabasePod(cell, 'db-1')
    await cell.clock.advance(10_000)
    cell.onDown(async (node) => {
      if (node !== 'worker-1') return
      await cell.clock.after(1_000)
      cell.api.delete(PODS, metadata)
      await cell.clock.after(5_000)
      if (isReplaced) createDatabasePod(cell, 'db-2')
    })
  },
  expects: () => ({ ends: 'succeeds', ...expected }),
})

describe.each(['maintain', 'rollout'] as const)("another operator's workload under %s", (way) => {
  test('has no outage if it is scaled to zero', async () => {
    const reports = [/Stopped by somebody else, probably on purpose: Database default\/db/]
    const hazard = stoppedDatabase(false, { reports, neverSays: /Without a Ready pod|Down: / })
    expect((await runCell(hazard, WAYS[way])).findings).toEqual([])
  })

  test('has an outage if its deleted pod is replaced', async () => {
    const hazard = stoppedDatabase(true, {
      reports: [/Without a Ready pod: Database default\/db/],
      neverSays: /Stopped by/,
    })
    expect((await runCell(hazard, WAYS[way])).findings).toEqual([])
  })
})
