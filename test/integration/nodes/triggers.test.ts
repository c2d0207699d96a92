import { expect, test } from 'vitest'
import type { KubeClient } from '../../../src/kube/client/client.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { startRotationWorld } from '../../support/harness/rotation-world.ts'

const size = { control: 0, workers: 2, etcd: 0 }

test('a freeze holds when the cache misses it, and when freezes cannot be read', async () => {
  await using world = await startRotationWorld({ size })
  const outage = { active: false, refused: 0 }
  const blind = (client: KubeClient): KubeClient => ({
    ...client,
    watch: (type, options) =>
      client.watch(type, type.plural === 'configmaps' ? { ...options, labelSelector: 'nothing' } : options),
    async list(type, options) {
      if (type.plural !== 'configmaps' || !outage.active) return await client.list(type, options)
      outage.refused += 1
      throw new KubeError('Unreachable', 'connection reset')
    },
  })
  await world.startOperator(blind)
  await world.settled()
  await world.trigger('freeze', 'hold', { reason: 'incident' })
  await world.want('workers', { offering: 'large' })
  await world.begin('roll')
  expect((await world.frozen('roll')).message).toContain('incident')
  outage.active = true
  await world.until('the operator has retried', async () => outage.refused > 5)
  expect((await world.cluster()).status?.operation?.batch).toBeUndefined()
})
