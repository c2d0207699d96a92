/** Each reason why a k3s member does not start, caused on a real host and looked for wherever a user would look. */

import { afterAll, beforeAll, describe, test } from 'vitest'
import { ownName } from '../../../support/harness/given-cluster.ts'
import {
  API_ONLY,
  K3S_STEP_MS,
  K3S_TEST_MS,
  type K3sPoolSpec,
  type K3sWorld,
  startK3sWorld,
} from '../../../support/harness/k3s-world.ts'
import { needs } from '../../../support/needs.ts'
import { say } from '../../../support/say.ts'

const CAUSES: readonly (readonly [reason: string, spec: K3sPoolSpec, message: RegExp])[] = [
  [
    'ImagePullFailed',
    // Nothing listens on this port of the node's own loopback.
    { k3s: { image: '127.0.0.1:1/missing', imagePullPolicy: 'IfNotPresent' } },
    /cannot pull image 127.0.0.1:1\/missing:.*connection refused/,
  ],
  ['Unschedulable', { resources: { requests: { memory: '64Ti' } } }, /no room on the host.*Insufficient memory/],
  [
    'VolumePending',
    { cluster: { persistence: { storageClassName: 'missing' } } },
    /volume claim data-\S+ is pending: .*missing.* not found/,
  ],
  [
    'CrashLooping',
    { cluster: { serverArgs: ['--no-such-flag'] } },
    /keeps crashing with exit code 1; last log line: .*no-such-flag/,
  ],
  ['OOMKilled', { ...API_ONLY, resources: { limits: { memory: '48Mi' } } }, /exceeding its memory limit of 48Mi/],
  [
    'HostRefused',
    { k3s: { namespace: ownName('baseline') } },
    /the host refuses the pod: .*violates PodSecurity.*privileged/,
  ],
]

const POLL = { timeout: K3S_STEP_MS, interval: 1000 }

describe.runIf(needs('kubectl', 'k3s'))('a k3s member that does not start', { timeout: K3S_TEST_MS }, () => {
  let world: K3sWorld
  beforeAll(async () => {
    world = await startK3sWorld()
    const labels = { 'pod-security.kubernetes.io/enforce': 'baseline' }
    await world.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: ownName('baseline'), labels } })
  }, K3S_TEST_MS)
  afterAll(() => world?.dispose(), K3S_TEST_MS)

  test.concurrent.for(CAUSES)(
    'shows %s in the pool, its Events, explain and the lease',
    async ([reason, spec, message], { expect }) => {
      const pool = reason.toLowerCase()
      const { kobe } = world
      await world.makePool(pool, { ...spec, scaling: { minReady: 1, maxClusters: 1, queueTimeout: '1h' } })
      const { id } = await kobe.json<{ id: string }>('lease', pool, '--no-wait')
      await expect.poll(() => world.members(pool)[0]?.status?.message, POLL).toMatch(message)
      await expect.poll(() => world.host('get', 'cp', pool), POLL).toContain(reason)
      await expect.poll(() => world.host('events', `--for=clusterpool/${pool}`), POLL).toMatch(message)
      await expect.poll(() => kobe.cliOk('explain', 'pool', pool, '-o', 'wide'), POLL).toMatch(message)
      await expect.poll(async () => (await kobe.cli('wait', 'lease', id, '--timeout=2s')).stderr, POLL).toMatch(message)
      say(await world.host('get', 'cp', pool), world.members(pool)[0]!.status!.message!)
      await kobe.cliOk('release', id)
      await world.host('delete', 'clusterpool', pool)
      const left = async () => [...(await world.objectsOf(`pool-${pool}`)).keys()]
      // The garbage collector deletes the pool's stored templates, so only they may outlast it.
      expect((await left()).filter((name) => !name.startsWith(`Secret pool-${pool}-template-`))).toEqual([])
      await expect.poll(left, { timeout: 90_000, interval: 1_000 }).toEqual([])
    },
  )

  test.concurrent('starts by itself once the quota that held it is gone', async ({ expect }) => {
    await world.host('create', 'namespace', ownName('full'))
    await world.host('create', 'quota', 'none', '--hard=pods=0', '-n', ownName('full'))
    await world.makePool('quota', { ...API_ONLY, k3s: { namespace: ownName('full') } })
    await expect.poll(() => world.members('quota')[0]?.status?.message, POLL).toMatch(/exceeded quota: none/)
    await world.host('delete', 'quota', 'none', '-n', ownName('full'))
    expect(await world.ready('quota')).toMatchObject([{ metadata: { name: 'pool-quota-1' } }])
  })

  test.concurrent('names the cause in the log although k3s exits with 0', async ({ expect }) => {
    const serverArgs = [...API_ONLY.cluster.serverArgs, '--kube-apiserver-arg=no-such-flag']
    await world.makePool('quiet', { ...API_ONLY, cluster: { serverArgs } })
    await expect
      .poll(() => world.members('quiet')[0]?.status?.message, POLL)
      .toMatch(/exit code 0; last log line: level=error msg="Shutdown request received: .*apiserver exited/)
    await world.host('delete', 'clusterpool', 'quiet', '--wait=false')
  })

  test.concurrent('points to the memory limit when k3s is killed and the runtime misses why', async ({ expect }) => {
    await world.makePool('killed', { ...API_ONLY, resources: { limits: { memory: '1Gi' } } })
    // The first process of the container cannot be killed from within it, so this hits its child.
    const kill = () => world.host('exec', 'pool-killed-1-server-0', '--', 'killall', '-KILL', 'exe', 'k3s-server')
    const messages: unknown[] = []
    world.instances.on(({ object }) => object.spec.poolRef?.name === 'killed' && messages.push(object.status?.message))
    await expect
      .poll(async () => `${await kill().catch(() => '')}${messages.join('\n')}`, POLL)
      .toContain('exit code 255 (killed, perhaps for its memory limit of 1Gi)')
    await world.host('delete', 'clusterpool', 'killed', '--wait=false')
  })

  test.concurrent('ends its lease with the limit that the kubelet evicted it for', async ({ expect }) => {
    await world.makePool('disk', {
      ...API_ONLY,
      maxClusters: 1,
      resources: { limits: { 'ephemeral-storage': '300Mi' } },
    })
    const lease = await world.lease('disk')
    const fill = 'dd if=/dev/zero of=/var/lib/rancher/k3s/filler bs=1M count=350'
    await world.host('exec', `${lease.cluster_name}-server-0`, '--', 'sh', '-c', fill)
    const refusal = () => lease.kubectl(['get', 'namespaces']).catch((error: Error) => error.message)
    await expect.poll(refusal, POLL).toMatch(/has ended: .* was evicted \(.*300Mi\).* Raise spec.resources.limits/)
  })

  test.concurrent('is never created from a template that cannot work', async ({ expect }) => {
    await world.makePool('servers', { cluster: { servers: 3 } })
    await expect
      .poll(() => world.kobe.cliOk('explain', 'pool', 'servers', '-o', 'wide'), POLL)
      .toContain('3 servers without spec.backend.datastore')
    expect(world.members('servers')).toEqual([])
  })
})
