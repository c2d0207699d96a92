/** A pool's `ownerPermissions` reaches its members. The exact answers are compared by `npm run conformance`. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { needs } from '../../support/needs.ts'
import { kubectl } from '../../support/run.ts'

const POOL = {
  apiVersion: 'kobe.kunobi.ninja/v1alpha1',
  kind: 'ClusterPool',
  metadata: { name: 'enforcing', namespace: 'kobe-system' },
  spec: { size: 1, backend: { type: 'embedded', embedded: { ownerPermissions: 'enforce' } } },
}
const DEPENDENT = {
  apiVersion: 'v1',
  kind: 'ConfigMap',
  metadata: {
    name: 'dependent',
    ownerReferences: [{ apiVersion: 'apps/v1', kind: 'Deployment', name: 'web', uid: '1', blockOwnerDeletion: true }],
  },
}

describe.runIf(needs('kubectl'))('a user who may not update the finalizers of an owner', () => {
  let kobe: TestKobe
  beforeAll(async () => {
    kobe = createTestKobe()
    await kobe.up()
    await kubectl(kobe.hostKubeconfig, ['apply', '-f', '-'], { env: kobe.env, input: JSON.stringify(POOL) })
  })
  afterAll(() => kobe.dispose())

  async function lease(pool: string) {
    const { kubeconfigPath } = await kobe.json<{ kubeconfigPath: string }>('lease', pool)
    const guest = (...args: string[]) =>
      kubectl(kubeconfigPath, args, { env: kobe.env, input: JSON.stringify(DEPENDENT) })
    const allow = async (verb: string, resource: string) => {
      await guest('create', 'role', verb, `--verb=${verb}`, `--resource=${resource}`)
      await guest('create', 'rolebinding', verb, `--role=${verb}`, '--user=ada')
    }
    await allow('create', 'configmaps')
    return { allow, block: () => guest('--as=ada', 'create', '-f', '-') }
  }

  test('can block its deletion in a pool without the setting', async () => {
    expect(await (await lease('ci-small')).block()).toContain('created')
  })

  test('needs that permission first in a pool that enforces it', async () => {
    const { allow, block } = await lease('enforcing')
    await expect(block()).rejects.toThrow('cannot set blockOwnerDeletion')
    await allow('update', 'deployments.apps/finalizers')
    expect(await block()).toContain('created')
  })
})
