/** What a new member waits for, and how soon the operator looks again. Time stands still here unless a test skips it. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { ENDPOINTS } from '../../../src/api/builtin/core.ts'
import type { Snapshots } from '../../../src/backends/backend.ts'
import { createOperatorWorld, startWorldHost, type WorldHost } from '../../support/harness/operator-world.ts'

let host: WorldHost
beforeAll(async () => {
  host = await startWorldHost()
})
afterAll(() => host.stop())

/** The host stands in for every member's cluster, and no copy ends. */
async function startWorld(stepOfCopy = () => 'copying') {
  const copy = async () => ({ state: 'Copying', message: stepOfCopy() }) as const
  const snapshots: Snapshots = { save: copy, restore: copy, remove: async () => ({ gone: true, remaining: [] }) }
  const world = await createOperatorWorld(host, { stepped: true, idle: true })
  Object.assign(world.backend, { kubeconfig: async () => host.kubeconfig, snapshots })
  await world.start()
  const says = (text: string) =>
    world.until(`a member says ${text}`, () => world.members('a').some(({ status }) => status?.message?.includes(text)))
  return Object.assign(world, { says })
}

test('a gate that has just begun to wait is checked again after a tenth of a second', async () => {
  await using world = await startWorld()
  const { namespace } = world
  await world.makePool('a', { size: 1, readinessGates: [{ type: 'DNSHealthy', namespace }] })
  await world.says('does not exist')
  const subsets = [{ addresses: [{ ip: '192.0.2.1' }], ports: [{ port: 53 }] }]
  await world.client.create(ENDPOINTS, { metadata: { namespace, name: 'kube-dns' }, subsets })
  world.clock.skip(100)
  expect(await world.untilWarm('a', 1)).toHaveLength(1)
})

test('so is each new step of a copy, however long the earlier ones took', async () => {
  let message = 'first step'
  await using world = await startWorld(() => message)
  await world.makePool('a', { size: 0, maxClusters: 1, snapshot: { enabled: true } })
  await world.says(message)
  for (const [next, afterMs] of [
    ['second step', 30_000],
    ['third step', 100],
  ] as const) {
    message = next
    world.clock.skip(afterMs)
    expect(await world.says(message)).toBe(true)
  }
})

test('a backend may put addons ahead of their workloads, unless the member is saved next', async () => {
  await using world = await startWorld()
  const told = new Map<string | undefined, boolean | undefined>()
  world.backend.ensure = async ({ name, awaitsAddons }) => {
    told.set(name.split('-')[1], awaitsAddons)
    return { state: 'Provisioning', message: 'starting' }
  }
  const addons = [{ name: 'one', manifest: '' }]
  await world.makePool('empty', { size: 1 })
  await world.makePool('fresh', { size: 1, addons })
  await world.makePool('golden', { size: 0, maxClusters: 1, addons, snapshot: { enabled: true } })
  await world.until('all three are ensured', () => told.size === 3)
  expect(Object.fromEntries(told)).toEqual({ empty: false, fresh: true, golden: false })
})
