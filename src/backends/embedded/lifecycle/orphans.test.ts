import { expect, test } from 'vitest'
import { createMemoryKube } from '../../../../test/support/fakes/memory-kube.ts'
import { CLUSTER_INSTANCES } from '../../../api/v1alpha1/resources.ts'
import { KubeError } from '../../../kube/errors.ts'
import { silentLog } from '../../../kube/log.ts'
import { destroyOrphans } from './orphans.ts'

const NAMESPACE = 'kobe-system'

test('a member without an instance is destroyed, but not one whose instance cannot be read', async () => {
  const client = createMemoryKube()
  const known = await client.create(CLUSTER_INSTANCES, {
    metadata: { name: 'known', namespace: NAMESPACE },
    spec: { addons: [], bootstraps: [], readinessGates: [] },
  })
  client.beforeCall = ({ verb, name }) => {
    if (verb === 'get' && name === 'damaged') throw new KubeError('ServerError', 'damaged', { status: 500 })
  }
  const destroyed: string[] = []
  const backend = {
    members: async () => [
      { name: 'known', uid: known.metadata.uid ?? '' },
      { name: 'damaged', uid: 'a' },
      { name: 'orphan', uid: 'b' },
    ],
    destroyMember: async ({ name }: { name: string }) => {
      destroyed.push(name)
      return { gone: true, remaining: [] }
    },
  }
  expect(await destroyOrphans({ backend, client, namespace: NAMESPACE, log: silentLog })).toEqual(['orphan'])
  expect(destroyed).toEqual(['orphan'])
})
