import { expect, onTestFinished, test } from 'vitest'
import { FakeClock } from '../../test/support/fakes/fake-clock.ts'
import { createHttpWorld, NAMESPACE } from '../../test/support/harness/http-world.ts'
import { CONFIG_MAPS } from '../api/builtin/core.ts'
import { Label, OPERATOR_NAME } from '../api/v1alpha1/labels.ts'
import { silentLog } from '../kube/log.ts'
import { sweepAdmissionRecords } from './admission-records.ts'

test('a record is owned by its policy and goes when it is idle, and the quota holds without it', async () => {
  const clock = new FakeClock(Date.now())
  await using world = await createHttpWorld({ deps: { clock } })
  await world.pool('a')
  await world.synced()
  const lease = async () => (await world.call('POST', '/v1/leases', { pool: 'a' })).status
  const stored = async () => (await world.kube.list(CONFIG_MAPS, {})).items.map(({ metadata }) => metadata)
  const labels = { [Label.managedBy]: OPERATOR_NAME }
  for (const name of ['kobe-cluster-admission-old', 'machines'])
    await world.kube.create(CONFIG_MAPS, { metadata: { name, namespace: NAMESPACE, labels }, data: { admitted: '[]' } })
  expect([await lease(), await lease()]).toEqual([202, 202])

  const stop = new AbortController()
  const sweeping = sweepAdmissionRecords({ client: world.kube, clock, log: silentLog }, NAMESPACE, stop.signal)
  onTestFinished(() => {
    stop.abort()
    return sweeping
  })
  await expect.poll(stored).toHaveLength(2)
  expect((await stored()).flatMap(({ ownerReferences = [] }) => ownerReferences)).toMatchObject([
    { kind: 'AccessPolicy', name: 'ci' },
  ])
  await clock.advance(600_000)
  await expect.poll(stored).toMatchObject([{ name: 'machines' }])
  expect([await lease(), await lease()]).toEqual([202, 429])
})
