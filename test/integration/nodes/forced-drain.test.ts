/** A forced drain through the real controllers, on a virtual clock. */
import { expect, test } from 'vitest'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { CLUSTER, inWorld } from '../../explore/clusters/run-scenario.ts'
import { type App, restartOf } from '../../explore/clusters/scenario.ts'

const DB: App = {
  name: 'db',
  kind: 'StatefulSet',
  replicas: 1,
  on: 1,
  budget: { name: 'db', spec: { maxUnavailable: 0 } },
}
const WEB: App = { name: 'web', kind: 'Deployment', replicas: 5, budget: { name: 'web', spec: { maxUnavailable: 2 } } }

test('with drain.onTimeout Force, a pod is stored before it is deleted despite its budget, and the result names it', () =>
  inWorld(restartOf({ apps: [DB, WEB] }), async ({ api, operate }) => {
    api.patch(MANAGED_CLUSTERS, CLUSTER, { spec: { drain: { onTimeout: 'Force', timeout: '30s' } } })
    const wasStored: boolean[] = []
    api.listeners.push(({ object: { kind, metadata }, old }) => {
      if (kind !== 'Pod' || metadata.name !== 'db-0' || !metadata.deletionTimestamp || old?.metadata.deletionTimestamp)
        return
      const stored: { uid: string }[] = api.all(MANAGED_CLUSTERS)[0]?.status.operation.forcedPods ?? []
      wasStored.push(stored.some(({ uid }) => uid === metadata.uid))
    })
    expect(await operate()).toMatchObject({
      phase: 'Succeeded',
      message: expect.stringMatching(/Deleted despite a disruption budget: default\/db-0(\.|$)/),
    })
    expect(new Set(wasStored)).toEqual(new Set([true]))
  }))
