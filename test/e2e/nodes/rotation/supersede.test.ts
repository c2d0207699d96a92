import { expect, test } from 'vitest'
import { NODE_OPERATIONS } from '../../../../src/api/v1alpha1/resources.ts'
import { dyingClient } from '../../../support/fakes/dying-client.ts'
import { startRotationWorld } from '../../../support/harness/rotation-world.ts'

const size = { control: 0, workers: 2, etcd: 0 }

test('edits of a trigger supersede each other exactly once, although the operator dies after each step', async () => {
  await using world = await startRotationWorld({ size })
  await world.trigger('freeze', 'hold')
  const story = Promise.withResolvers<'over'>()
  let deaths = 0
  const restarts = (async () => {
    for (let end: unknown; end !== 'over';) {
      const death = Promise.withResolvers<void>()
      const operator = await world.startOperator((client) => {
        const dying = dyingClient(client, { writes: 1, fate: 'applied', died: death.resolve })
        // Each new operator begins with status writes, a timeline and dry-run evictions: dying of those, none would get any further.
        return {
          ...dying,
          raw: client.raw,
          replace: (...args) => (args[0].plural === 'configmaps' ? client : dying).replace(...args),
          patch: (...args) => (args[3]?.subresource === 'status' ? client : dying).patch(...args),
        }
      })
      end = await Promise.race([story.promise, death.promise])
      await operator.stop()
      if (end !== 'over') deaths += 1
    }
  })()
  try {
    const first = await world.rotate('image', { image: 'v2' })
    await world.frozen(first)
    await expect(world.rotate('image', { image: 'v3', zones: 'z' })).rejects.toThrow('no node is in zone z')
    const second = await world.rotate('image', { image: 'v3' })
    await world.frozen(second)
    expect(await world.operation(first)).toMatchObject({
      spec: { supersededBy: second },
      status: { phase: 'Superseded' },
    })
    expect((await world.client.list(NODE_OPERATIONS)).items).toHaveLength(2)
    expect((await world.cluster()).spec.nodeGroups.at(-1)?.settings.image).toBe('v3')
    expect(await world.images()).toEqual(['a:v1', 'b:v1'])
    // Two operations were created, and one was superseded.
    expect(deaths).toBeGreaterThanOrEqual(3)
  } finally {
    story.resolve('over')
    await restarts
  }
})
