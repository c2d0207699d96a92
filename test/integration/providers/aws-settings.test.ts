import { expect, onTestFinished, test } from 'vitest'
import { awsSettingsProblem } from '../../../src/api/v1alpha1/aws-settings.ts'
import { customResourceDefinitions } from '../../../src/api/v1alpha1/crds.ts'
import { withManagedClusterDefaults } from '../../../src/api/v1alpha1/defaults.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { DEMO_SIZE, demoCluster } from '../../../src/cli/local-kobe/demo-nodes.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { installCustomResources } from '../../../src/kube/install-custom-resources.ts'
import { EMBEDDED_HOST } from '../../support/harness/host-under-test.ts'

const VALID = { region: 'us-gov-west-1', groupNames: { workers: 'a' } }

test('a free-form block is kept whole', async () => {
  const host = await EMBEDDED_HOST.start()
  onTestFinished(() => host.stop())
  const client = host.client()
  await installCustomResources(client, customResourceDefinitions(), systemClock)
  const awsAutoScaling = { groups: [{ asg: 'a' }], credentialsSecretRef: { name: 'aws', key: 'credentials' } }
  const cluster = withManagedClusterDefaults(demoCluster('default', DEMO_SIZE))
  const provider = { type: 'awsAutoScaling', awsAutoScaling } as const
  const stored = await client.create(MANAGED_CLUSTERS, { ...cluster, spec: { ...cluster.spec, provider } })
  expect(stored.spec.provider).toEqual(provider)
})

test.each([
  [undefined, VALID],
  ['region', undefined],
  ['region', { ...VALID, region: 'eu-west-1a' }],
  ['groups', { ...VALID, groups: [] }],
  ['groupNames', { ...VALID, groupNames: {} }],
  ['groupNames', { ...VALID, groupNames: { a: 'same', b: 'same' } }],
  ['credentialsSecretRef.name', { ...VALID, credentialsSecretRef: {} }],
  ['endpoint', { ...VALID, endpoint: 'localhost:5000' }],
])('the invalid field is %s in %j', (field, block) => {
  expect(awsSettingsProblem(block)?.field).toBe(field && `provider.awsAutoScaling.${field}`)
})
