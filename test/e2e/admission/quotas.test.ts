/** Quotas and limit ranges on a leased cluster, as kubectl shows them. The exact answers are compared by `npm run conformance`. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { needs } from '../../support/needs.ts'
import { kubectl } from '../../support/run.ts'

const LIMIT_RANGE = {
  apiVersion: 'v1',
  kind: 'LimitRange',
  metadata: { name: 'sizes' },
  spec: { limits: [{ type: 'Container', default: { cpu: '500m' } }] },
}

describe.runIf(needs('kubectl'))('a leased cluster with a quota and a limit range', () => {
  let kobe: TestKobe
  let kubeconfig: string
  const guest = (...args: string[]) => kubectl(kubeconfig, args, { env: kobe.env })
  const waitFor = (object: string, condition: string) => guest('wait', object, `--for=${condition}`, '--timeout=55s')

  beforeAll(async () => {
    kobe = createTestKobe()
    await kobe.up()
    kubeconfig = (await kobe.json<{ kubeconfigPath: string }>('lease', 'ci-small')).kubeconfigPath
  })
  afterAll(() => kobe.dispose())

  test('runs as many pods of a Deployment as fit, and says why the others are missing', async () => {
    await kubectl(kubeconfig, ['apply', '-f', '-'], { env: kobe.env, input: JSON.stringify(LIMIT_RANGE) })
    await guest('create', 'quota', 'team', '--hard=limits.cpu=1')
    await guest('create', 'deployment', 'web', '--image=web', '--replicas=3')
    await waitFor('deployment/web', 'jsonpath={.status.readyReplicas}=2')
    await waitFor('deployment/web', 'condition=ReplicaFailure')
    expect(await guest('get', 'quota', 'team')).toContain('limits.cpu: 1/1')
    await expect(guest('run', 'extra', '--image=web')).rejects.toThrow(
      'Error from server (Forbidden): pods "extra" is forbidden: exceeded quota: team, requested: limits.cpu=500m, used: limits.cpu=1, limited: limits.cpu=1',
    )

    await guest('scale', 'deployment/web', '--replicas=1')
    await waitFor('quota/team', String.raw`jsonpath={.status.used.limits\.cpu}=500m`)
    await expect
      .poll(() => guest('get', 'deployment/web', '-o=json'), { timeout: 60_000 })
      .not.toContain('ReplicaFailure')
  })
})
