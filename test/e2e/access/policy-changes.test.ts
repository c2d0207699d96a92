/** A policy that changes under the leases of a CI job, with the real CLI and kubectl: what is promised stays, what waits follows. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { ClusterLease } from '../../../src/api/v1alpha1/cluster-lease.ts'
import { createTestKobe, type TestKobe } from '../../support/harness/kobe.ts'
import { needs } from '../../support/needs.ts'
import { eventually, kubectl } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const TEAM = `
    - match: { claim: sub, value: web }
      pools: ["*"]
      maxTtl: 8h
      maxConcurrentLeases: 9`
const ANYBODY = `
    - pools: ["*"]
      maxTtl: 1h
      maxConcurrentLeases: 2`
const policy = (...rules: string[]) => `
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: AccessPolicy
metadata: { name: web, namespace: kobe-system }
spec:
  auth: { token: { secretRef: web-token } }
  rules:${rules.join('')}
`
const SECRET = `
apiVersion: v1
kind: Secret
metadata: { name: web-token, namespace: kobe-system }
stringData: { token: token-of-web }
`
const pool = (maxClusters: number) => `
apiVersion: kobe.kunobi.ninja/v1alpha1
kind: ClusterPool
metadata: { name: small, namespace: kobe-system }
spec:
  scaling: { minReady: 0, maxClusters: ${maxClusters}, queueTimeout: 30m }
  backend: { type: embedded, embedded: { isolation: shared, storage: memory } }
  cluster: { version: v1.36.3 }
`

describe.runIf(needs('kubectl'))('a policy that changes', () => {
  let kobe: TestKobe
  beforeAll(async () => {
    kobe = createTestKobe()
    writeFileSync(join(kobe.dir, 'web.token'), 'token-of-web\n')
    await kobe.up(['--no-pool', '--memory'])
    await apply(SECRET, policy(TEAM, ANYBODY), pool(1))
    await eventually('the policy counts', 40_000, async () => (await web('list')).code === 0)
  })
  afterAll(() => kobe.dispose())

  const host = (...args: string[]) => kubectl(kobe.hostKubeconfig, ['-n', 'kobe-system', ...args], { env: kobe.env })
  const apply = async (...manifests: string[]): Promise<void> => {
    const file = join(kobe.dir, 'manifests.yaml')
    writeFileSync(file, manifests.join('---'))
    say(await host('apply', '-f', file))
  }
  const web = (...args: string[]) => kobe.cli(...args, '--token-file', join(kobe.dir, 'web.token'))
  const ask = async (): Promise<string> => {
    const { code, stdout, stderr } = await web('lease', 'small', '--ttl', '8h', '--no-wait', '-o', 'json')
    expect({ code, stderr }).toMatchObject({ code: 0 })
    return JSON.parse(stdout).id
  }
  /** As `kubectl get clusterleases` has them. */
  const leases = async (ids: readonly string[]): Promise<ClusterLease[]> => {
    const { items } = JSON.parse(await host('get', 'clusterleases', '-o', 'json')) as { items: ClusterLease[] }
    return ids.flatMap((id) => items.find(({ metadata }) => metadata.name === id) ?? [])
  }
  const hours = ({ status }: ClusterLease): number =>
    (Date.parse(status?.expiresAt ?? '') - Date.parse(status?.boundAt ?? '')) / 3_600_000
  const bound = (all: readonly ClusterLease[]) => all.filter(({ status }) => status?.phase === 'Bound')

  test('keeps what it promised, and binds those that wait by what it says now', async () => {
    const config = join(kobe.dir, 'mine')
    const first = await web('lease', 'small', '--ttl', '8h', '--kubeconfig', config)
    expect(first).toMatchObject({ code: 0 })
    const waiting = await Promise.all([ask(), ask()])
    await apply(policy(ANYBODY))
    const refused = await eventually('HTTP knows', 40_000, async () => {
      const answer = await web('lease', 'small', '--no-wait')
      return answer.code !== 0 && answer.stderr
    })
    say(refused)
    expect(refused).toContain('Concurrent lease limit (2) reached')

    await apply(pool(4))
    const second = await eventually('one of two is bound', 30_000, async () => bound(await leases(waiting))[0])
    expect(hours(second)).toBe(1)
    const third = waiting.find((id) => id !== second.metadata.name)!
    const said = await eventually('the other is told why not', 40_000, async () => {
      const { stdout } = await web('explain', 'lease', third, '-o', 'wide')
      return stdout.includes('limit of 2 leases') && stdout
    })
    say(said)

    await host('delete', 'accesspolicy', 'web')
    const told = await eventually('it is told that the policy is gone', 40_000, async () => {
      const [lease] = await leases([third])
      return lease?.status?.message?.includes('is gone') && lease.status
    })
    expect(told).toMatchObject({ phase: 'Pending', message: 'AccessPolicy web of the requester is gone' })
    // Whoever was promised a cluster works on in it.
    expect(await kubectl(config, ['get', 'namespace', 'default', '-o', 'name'], { env: kobe.env })).toContain('default')

    await apply(policy(TEAM))
    const last = await eventually('the last is bound', 30_000, async () => bound(await leases([third]))[0])
    expect(hours(last)).toBe(8)
  })
})
