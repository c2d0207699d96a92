/** A `kobe up --demo nodes` with pools and users, for the tests and the pictures of the web page. */

import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { CONFIG_MAPS, SECRETS } from '../../../src/api/builtin/core.ts'
import type { AccessRule } from '../../../src/api/v1alpha1/access-policy.ts'
import { withClusterPoolDefaults } from '../../../src/api/v1alpha1/defaults.ts'
import { ACCESS_POLICIES, CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import { createApi } from '../../../src/client/api.ts'
import type { ClientFile } from '../../../src/client/target.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { encodeSecretData } from '../../../src/kube/secret-data.ts'
import { CLOUD_ANNOTATIONS } from '../../../src/providers/simulated/script.ts'
import { until } from '../run.ts'
import { MACHINES } from './fast-demo.ts'
import { createTestKobe } from './kobe.ts'

const namespace = 'kobe-system'
export const UP_FLAGS = ['--demo', 'nodes', '--no-pool']

export type PageStage = Awaited<ReturnType<typeof startPageStage>>

export async function startPageStage(cleanup: AsyncDisposableStack) {
  const kobe = cleanup.adopt(createTestKobe(), (it) => it.dispose())
  const running = await kobe.up(UP_FLAGS)
  const client = cleanup.adopt(createKubeClient({ kubeconfigPath: kobe.hostKubeconfig }), (it) => it.close())
  const { endpoint, token }: ClientFile = JSON.parse(readFileSync(join(kobe.stateDir, 'client.json'), 'utf8'))
  const apiOf = (bearer: string) => createApi({ endpoint, token: bearer, source: 'the test' })
  const api = apiOf(token)
  const merge = (body: object) => ({ type: 'merge', body }) as const
  const warm = (name: string, size: number) =>
    until(`${name} has ${size} Ready members`, async () => {
      // The pool's count may still include a member that was just leased.
      const { members } = await api.call('explainPool', { params: { name } })
      const { ready } = await api.call('getPool', { params: { name } })
      return Math.min(ready, members.filter(({ phase }) => phase === 'Ready').length) >= size
    })
  return {
    kobe,
    running,
    client,
    endpoint,
    token,
    api,
    warm,
    loginLink: async () => endpoint + (await api.call('createLoginLink', {})).path,
    async pool(name: string, size: number, spec: object = {}) {
      const backend = { type: 'embedded', embedded: { isolation: 'shared', storage: 'sqlite' } } as const
      const pool = { metadata: { name, namespace }, spec: { size, backend, cluster: { version: 'v1.35.0' }, ...spec } }
      await client.create(CLUSTER_POOLS, withClusterPoolDefaults(pool))
      await warm(name, size)
    },
    patchPool: (name: string, spec: object) => client.patch(CLUSTER_POOLS, { name, namespace }, merge({ spec })),
    /** Sets how long a machine of the demo takes to stop and to start. */
    machinesTake(time: string) {
      const annotations = { [CLOUD_ANNOTATIONS.stopTime]: time, [CLOUD_ANNOTATIONS.startTime]: time }
      return client.patch(CONFIG_MAPS, MACHINES, merge({ metadata: { annotations } }))
    },
    async user(name: string, identity: string, rule: Partial<AccessRule> = {}) {
      const [own, metadata] = [randomBytes(16).toString('hex'), { name, namespace }]
      await client.create(SECRETS, { metadata, data: encodeSecretData({ token: own }) })
      const rules = [{ pools: ['*'], maxTtl: '8h', maxConcurrentLeases: 5, maxExtensions: 2, ...rule }]
      await client.create(ACCESS_POLICIES, {
        metadata,
        spec: { auth: { token: { secretRef: name } }, identity, rules },
      })
      await until(`${name} can log in`, async () => (await apiOf(own).call('getStatus', {})).auth.sessions.length > 0)
      return { token: own, api: apiOf(own) }
    },
  }
}
