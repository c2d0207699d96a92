import { expect, test } from 'vitest'
import { createMemoryKube } from '../../../../test/support/fakes/memory-kube.ts'
import { aNodeOperation, heldNodes } from '../../../../test/support/fixtures/node-builders.ts'
import { Annotation } from '../../../api/v1alpha1/labels.ts'
import { NODE_OPERATIONS } from '../../../api/v1alpha1/resources.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { createBeforeRuns } from './before-run.ts'

test('earlier problems are recorded although the operation changes in between', async () => {
  const kube = createMemoryKube()
  const ref = { name: 'roll', namespace: 'kobe-system' }
  await kube.create(NODE_OPERATIONS, { metadata: ref, spec: aNodeOperation().spec })
  const racing: KubeClient = {
    ...kube,
    async get(type, read) {
      const object = await kube.get(type, read)
      await kube.patch(type, read, { type: 'merge', body: { metadata: { labels: { changed: 'yes' } } } })
      return object
    },
  }
  const facts = heldNodes([])
  await createBeforeRuns(racing).of({ cluster: facts.cluster, facts, session: undefined }, new Map([['web', 1]]))
  expect((await kube.get(NODE_OPERATIONS, ref)).metadata.annotations).toEqual({
    [Annotation.troubledBefore]: '{"web":1}',
  })
})
