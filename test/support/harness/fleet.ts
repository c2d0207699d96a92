/** A second cluster for the operator of a world. */
import { CONFIG_MAPS, SECRETS } from '../../../src/api/builtin/core.ts'
import { Label } from '../../../src/api/v1alpha1/labels.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import type { RotationPolicy } from '../../../src/api/v1alpha1/rotation-policy.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { type NodesWorld, NAMESPACE as namespace, startNodesWorld } from './nodes-world.ts'

const STAGING = { name: 'staging', namespace }

/** Puts the world's cluster in a fleet with a new one, `staging`. No cloud runs the machines of that one, so they never stop. */
export async function addToFleet(
  world: Pick<NodesWorld, 'client' | 'cluster'>,
  policy: RotationPolicy,
): Promise<NodesWorld> {
  const staging = await startNodesWorld({ size: { control: 0, workers: 2, etcd: 0 } })
  const { client } = world
  const demo = await world.cluster()
  const labels = { [Label.fleet]: 'shop' }
  const { data = {} } = await staging.client.get(CONFIG_MAPS, { name: 'machines', namespace })
  await client.create(CONFIG_MAPS, { metadata: STAGING, data })
  await client.create(SECRETS, { metadata: STAGING, stringData: { kubeconfig: staging.kubeconfig } })
  await client.create(MANAGED_CLUSTERS, {
    metadata: { ...STAGING, labels },
    spec: {
      ...demo.spec,
      connection: { kubeconfigSecretRef: { name: STAGING.name }, endpoints: [] },
      provider: { type: 'simulated', simulated: { configMap: STAGING.name } },
      policy,
    },
  })
  await client.patch(MANAGED_CLUSTERS, refOf(demo), { type: 'merge', body: { metadata: { labels } } })
  return staging
}
