/** The provider, a test CloudStack and the Secrets between them. */
import { onTestFinished } from 'vitest'
import { SECRETS } from '../../../../src/api/builtin/core.ts'
import { type Clock, systemClock } from '../../../../src/kube/clock.ts'
import { createCloudStackProvider } from '../../../../src/providers/cloudstack/cloudstack-provider.ts'
import type { ClusterTarget } from '../../../../src/providers/provider.ts'
import { createMemoryKube } from '../memory-kube.ts'
import type { TestCluster } from './cloud.ts'
import { startCloudStack } from './server.ts'
import { KEYS } from './signature.ts'

const namespace = 'kobe-system'

export function testCleanup(): AsyncDisposableStack {
  const cleanup = new AsyncDisposableStack()
  onTestFinished(() => cleanup.disposeAsync())
  return cleanup
}

export async function startFixture(cleanup: AsyncDisposableStack) {
  const { cloud, url } = await startCloudStack(cleanup)
  const client = createMemoryKube()
  let serial = 0
  /** Resolves with a reference to a new Secret. */
  async function secret(values: Record<string, string>) {
    const name = `secret-${++serial}`
    const data = Object.fromEntries(Object.entries(values).map(([key, value]) => [key, btoa(value)]))
    await client.create(SECRETS, { metadata: { name, namespace }, data })
    return { name }
  }
  const secretRef = await secret({ 'api-key': KEYS.apiKey, 'secret-key': `${KEYS.secretKey}\n` })
  const userDataSecretRef = await secret({ 'user-data': 'join {{kobe.type}} {{kobe.group}} {{ v1.local_hostname }}' })
  return {
    cloud,
    url,
    client,
    secret,
    newMachines: { templateId: 'v1', userDataSecretRef },
    open: (clock: Clock = systemClock) => createCloudStackProvider({ client, clock }),
    targetOf: ({ id, name }: TestCluster, settings: object = {}): ClusterTarget => ({
      namespace,
      name,
      uid: id,
      config: { type: 'cloudstack', cloudstack: { url, secretRef, clusterId: id, ...settings } },
    }),
    /** The requests that change something. */
    writes: () => cloud.requests.filter((request) => !/^(list|query)/.test(request)),
  }
}
