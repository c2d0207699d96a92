/** The guide's pool of k3s members, leased and used; and what happens when the operator or a server pod goes away. */

import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { parse, stringify } from 'yaml'
import { withOwnNames } from '../../../support/harness/given-cluster.ts'
import {
  API_ONLY,
  K3S_STEP_MS,
  K3S_TEST_MS,
  type K3sWorld,
  k3sTemplate,
  NAMESPACE,
  startK3sWorld,
} from '../../../support/harness/k3s-world.ts'
import { blocksOf, expectPrinted, isCommands } from '../../../support/harness/manual.ts'
import { needs } from '../../../support/needs.ts'
import { KUBECTL, ok, ROOT } from '../../../support/run.ts'

describe.runIf(needs('kubectl', 'k3s'))('a leased k3s member', { timeout: K3S_TEST_MS }, () => {
  let world: K3sWorld
  beforeAll(async () => {
    world = await startK3sWorld()
  }, K3S_TEST_MS)
  afterEach(async () => {
    await world.clear()
    expect(world.history.violations).toEqual([])
  }, K3S_TEST_MS)
  afterAll(() => world?.dispose(), K3S_TEST_MS)

  const instance = (name: string) => world.instances.get(NAMESPACE, name)
  async function expectGone(member: string): Promise<void> {
    await world.until(`${member} is gone`, () => instance(member) === undefined)
    // The garbage collector takes the kubeconfig after the instance; all else has gone before it.
    const left = async () => [...(await world.objectsOf(member)).keys()]
    expect((await left()).filter((object) => object !== `Secret ${member}-kubeconfig`)).toEqual([])
    await world.until('its kubeconfig is gone', async () => (await left()).length === 0)
  }

  test('from the pool of the guide runs a Deployment behind a Service, and is replaced after its release', async () => {
    await followGuide(world)
    await world.ready('ci-k3s', 2)
    const lease = await world.lease('ci-k3s')
    const serve = 'hostname >/tmp/index.html && exec httpd -f -p 8080 -h /tmp'
    await lease.kubectl([
      'create',
      'deployment',
      'web',
      '--image=busybox:1.35',
      '--replicas=2',
      '--',
      'sh',
      '-c',
      serve,
    ])
    await lease.kubectl(['expose', 'deployment', 'web', '--port=80', '--target-port=8080'])
    await lease.kubectl(['rollout', 'status', 'deployment/web'])
    const pods = (await lease.kubectl(['get', 'pods', '-o=jsonpath={.items[*].metadata.name}'])).split(' ')
    expect(pods).toHaveLength(2)
    await world.until('both pods answer by the DNS name of the Service', async () => {
      const fetch = 'for n in $(seq 10); do timeout 5 wget -qO- http://web.default.svc.cluster.local || break; done'
      const answers = await lease.kubectl(['exec', 'deployment/web', '--', 'sh', '-c', fetch])
      return pods.every((pod) => answers.includes(pod))
    })

    const member = lease.cluster_name
    const objects = await world.objectsOf(member)
    objects.delete(`Secret ${member}-kubeconfig`)
    const recorded = instance(member)!.status!.creationManifest!.filter(
      ({ namespace }) => namespace === withOwnNames('kobe-members'),
    )
    expect(new Map(recorded.map(({ kind, name, uid }) => [`${kind} ${name}`, uid]))).toEqual(objects)
    expect(objects.size).toBe(8)
    await world.kobe.cliOk('release', lease.id)
    await expectGone(member)
    expect((await world.ready('ci-k3s', 2)).map(({ metadata }) => metadata.name)).toContain('pool-ci-k3s-3')
  })

  test('ends the same when the operator is killed in mid-creation, mid-lease and mid-deletion', async () => {
    const member = 'pool-crash-1'
    await world.makePool('crash', { ...API_ONLY, scaling: { minReady: 1, maxClusters: 1 } })
    await world.until('its first objects exist', async () => (await world.objectsOf(member)).size > 0)
    await world.killOperator()
    expect(instance(member)?.status?.phase).toBe('Creating')
    const early = await world.objectsOf(member)
    await world.startOperator()
    const lease = await world.lease('crash')
    const objects = await world.objectsOf(member)
    expect([...objects]).toEqual(expect.arrayContaining([...early]))

    await lease.kubectl(['create', 'namespace', 'mine'])
    await world.killOperator()
    await world.startOperator()
    await lease.kubectl(['get', 'namespace', 'mine'])
    expect(await world.objectsOf(member)).toEqual(objects)

    // A finalizer holds the deletion half-way.
    const hold = (finalizers: string[]) =>
      world.host(
        'patch',
        'pod',
        `${member}-server-0`,
        '--type=merge',
        '-p',
        JSON.stringify({ metadata: { finalizers } }),
      )
    await hold(['example.com/hold'])
    await world.kobe.cliOk('release', lease.id)
    await world.host('wait', '--for=delete', `statefulset/${member}-server`, '--timeout=5m')
    await world.killOperator()
    await hold([])
    expect((await world.objectsOf(member)).has(`Secret ${member}-token`)).toBe(true)
    await world.startOperator()
    await expectGone(member)
    await world.ready('crash')
    expect([...world.history.everSeen.keys()].filter((name) => name.includes('crash'))).toEqual([
      member,
      'pool-crash-2',
    ])
  })

  test('is protected from drains and cascading deletes, and is not served empty after its server pod is replaced', async () => {
    await world.makePool('lost', API_ONLY)
    const lease = await world.lease('lost')
    const pod = `${lease.cluster_name}-server-0`
    await world.host(
      'wait',
      `pdb/${lease.cluster_name}-server`,
      '--for=jsonpath={.status.desiredHealthy}=1',
      '--timeout=5m',
    )
    const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: pod } }
    await expect(
      world.client.raw('POST', `/api/v1/namespaces/${NAMESPACE}/pods/${pod}/eviction`, eviction),
    ).rejects.toThrow(/disruption budget/)

    await world.until('a spare is Ready', () => instance('pool-lost-2')?.status?.phase === 'Ready')
    await world.host('delete', 'pod', 'pool-lost-2-server-0')
    await expectGone('pool-lost-2')

    await world.host('delete', 'clusterpool', 'lost', '--cascade=foreground', '--wait=false')
    await world.until('the garbage collector is done with the leased instance', () => {
      const { deletionTimestamp, finalizers } = instance(lease.cluster_name)!.metadata
      return (
        deletionTimestamp !== undefined &&
        !finalizers?.includes('foregroundDeletion') &&
        world.members('lost').length === 1
      )
    })
    await lease.kubectl(['create', 'namespace', 'mine'])

    await world.host('delete', 'pod', pod)
    const loss = new RegExp(`server pod ${pod} was deleted or evicted`)
    await world.until('the lease is told', async () =>
      loss.test(await world.host('events', `--for=clusterlease/${lease.id}`)),
    )
    await expect(lease.kubectl(['get', 'namespaces'])).rejects.toThrow(loss)
    await expectGone(lease.cluster_name)
  })
})

/** Runs the commands of the guide in a folder where the example names the test image. */
async function followGuide({ kobe, cluster }: K3sWorld): Promise<void> {
  const read = (file: string) => withOwnNames(readFileSync(join(ROOT, file), 'utf8'))
  const template = k3sTemplate()
  const pool = parse(read('examples/pool-k3s.yaml'))
  Object.assign(pool.spec.backend.k3s, template.k3s)
  Object.assign(pool.spec.cluster, template.cluster)
  const files = {
    'examples/pool-k3s.yaml': stringify(pool),
    'deploy/rbac/members.yaml': read('deploy/rbac/members.yaml'),
  }
  for (const [file, text] of Object.entries(files)) {
    mkdirSync(dirname(join(kobe.dir, file)), { recursive: true })
    writeFileSync(join(kobe.dir, file), text)
  }
  const block = blocksOf('docs/guides/k3s-pools.md').find(isCommands)!
  const env = { ...kobe.env, KUBECONFIG: cluster.kubeconfigPath, PATH: `${dirname(KUBECTL)}:${process.env['PATH']}` }
  const script = withOwnNames(block.lines.join('\n'))
  expectPrinted(block, await ok('bash', ['-ec', script], { cwd: kobe.dir, env, timeoutMs: 2 * K3S_STEP_MS }))
}
