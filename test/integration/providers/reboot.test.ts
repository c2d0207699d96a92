/** Provider reboot with fake kubelets. Its pods run for real in test/release/nodes/workers.test.ts. */
import { describe, expect, test } from 'vitest'
import { JOBS } from '../../../src/api/builtin/batch.ts'
import type { ContainerState, ContainerStatus } from '../../../src/api/builtin/pod.ts'
import { NODE_ANNOTATION } from '../../../src/core/node-jobs/node-pod.ts'
import { systemClock } from '../../../src/kube/clock.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import type { ClusterTarget } from '../../../src/providers/provider.ts'
import { restartRequest } from '../../../src/providers/reboot/marker-file.ts'
import { NOT_RESTARTED } from '../../../src/providers/reboot/reboot-job.ts'
import { createRebootProvider } from '../../../src/providers/reboot/reboot-provider.ts'
import { providerContract } from '../../contract/provider-contract.ts'
import { createFakeCluster } from '../../support/fakes/fake-cluster.ts'

function createWorld(name = 'prod', reboot?: object) {
  const fake = createFakeCluster()
  const cluster: ClusterTarget = {
    namespace: 'n',
    name,
    uid: name,
    config: { type: 'reboot', reboot },
    api: fake.api,
  }
  const time = { now: 0 }
  const provider = createRebootProvider({ clock: { ...systemClock, now: () => time.now } })
  return { ...fake, cluster, time, provider, jobs: async () => (await fake.kube.list(JOBS)).items }
}

providerContract('reboot', async () => {
  const worlds = new Map<string, ReturnType<typeof createWorld> & { boots: string[] }>()
  const inhibited = new Map<string, string | undefined>()
  return {
    open: () => createRebootProvider({ clock: systemClock }),
    async cluster(name) {
      const world = { ...createWorld(name), boots: ['boot-1'] }
      worlds.set(name, world)
      world.kube.onChange(({ type, object: job }) => {
        if (type !== 'ADDED') return
        setImmediate(() => {
          const message = inhibited.get(name)
          if (message !== undefined) return world.setJobPod(job, { terminated: { exitCode: NOT_RESTARTED, message } })
          world.boots.push(job.metadata.uid)
          Object.assign(world.nodes.get(job.metadata.annotations![NODE_ANNOTATION]!)!.status!, {
            nodeInfo: { bootID: job.metadata.uid },
          })
        })
      })
      return world.cluster
    },
    addMachine: async (cluster, { name, type }) => worlds.get(cluster.name)!.addNode(name, type).metadata.name,
    boots: async ({ name }) => worlds.get(name)!.boots,
    async inhibit({ name }, _id, message) {
      inhibited.set(name, message)
    },
    full: () => Promise.reject(new Error('a restart in place needs no room')),
    async throttle({ name }, isThrottled) {
      worlds.get(name)!.kube.beforeCall = () => {
        if (isThrottled) throw new KubeError('TooManyRequests', 'slow down')
      }
    },
    close: async () => worlds.clear(),
  }
}, ['reboot'])

describe('the Job', () => {
  const pulling = { waiting: { reason: 'ImagePullBackOff' } }
  test.each<[string, ContainerState | undefined, number, boolean, string, string]>([
    ['cannot pull, and may still start', pulling, 6, true, 'Starting', 'ImagePullBackOff'],
    ['never pulled', pulling, 7, true, 'Running', 'ImagePullBackOff'],
    ['never got a pod', undefined, 7, true, 'Running', 'it has no pod'],
    [
      'has an image without sh',
      { terminated: { exitCode: 128, reason: 'StartError', message: 'no sh' } },
      0,
      true,
      'Running',
      'no sh',
    ],
    ['was killed by the shutdown', { terminated: { exitCode: 143 } }, 7, true, 'Starting', 'ran the restart command'],
    ['succeeded without effect', { terminated: { exitCode: 0 } }, 12, true, 'Running', 'still up'],
    ['took down a node that boots for an hour', { waiting: {} }, 60, false, 'Starting', 'the node is down'],
  ])('%s', async (...[, container, minutes, isReady, state, words]) => {
    const { addNode, provider, cluster, jobs, setJobPod, time } = createWorld()
    const node = addNode('w1')
    await provider.reboot!(cluster, 'w1', 'boot-1')
    if (container) setJobPod((await jobs())[0]!, container)
    if (!isReady) Object.assign(node.status!, { conditions: [] })
    time.now = minutes * 60_000
    const [machine] = await provider.listMachines(cluster)
    expect(machine?.state).toBe(state)
    expect(state === 'Running' ? machine?.failure?.message : machine?.activity).toContain(words)
  })

  test('keeps the command verbatim, has a valid name for any node, and is deleted after the restart', async () => {
    const { addNode, provider, cluster, jobs } = createWorld('prod', { command: ['echo', '$(BOOT_ID) $$'] })
    const node = addNode(`${'a.'.repeat(120)}com`)
    await provider.reboot!(cluster, node.metadata.name, 'boot-1')
    const [job] = await jobs()
    expect(job?.metadata.name).toMatch(/^[a-z0-9-]{1,63}$/)
    expect(job?.spec).toMatchObject({ template: { spec: { containers: [{ args: ['echo', '$$(BOOT_ID) $$$$'] }] } } })
    Object.assign(node.status!, { nodeInfo: { bootID: 'boot-2' } })
    await provider.listMachines(cluster)
    expect(await jobs()).toEqual([])
  })
})

test('a cluster that cannot be reached is not an empty one', async () => {
  const { provider, cluster } = createWorld()
  const { api: _, ...unreachable } = cluster
  await expect(provider.listMachines(unreachable)).rejects.toMatchObject({ code: 'Transient' })
})

const reported = (message: string) => ({
  ready: true,
  restartCount: 1,
  lastState: { terminated: { exitCode: 0, message } },
})
test.each<[string, Partial<ContainerStatus>, string[]]>([
  ['never seen', { ready: true, restartCount: 0 }, []],
  ['present', reported('present boot-1\n'), ['restartRequired']],
  ['present before the last restart', reported('present boot-0\n'), []],
  ['removed', reported('absent\n'), []],
  ['not looked for yet', { ready: false, restartCount: 0 }, ['restartUnknown']],
  ['reported by a container that was pruned', { ready: true, restartCount: 1 }, ['restartUnknown']],
])('a marker file %s', (_, status, keys) => {
  const pod = { metadata: { name: 'p', uid: 'p' }, status: { containerStatuses: [status] } }
  expect(Object.keys(restartRequest(createWorld().addNode('w1'), pod, '/run/x'))).toEqual(keys)
})

test.each<[string, (world: ReturnType<typeof createWorld>) => unknown, boolean[]]>([
  ['pods that still say Ready while nothing answers', ({ serving }) => serving.clear(), [false, false]],
  ['one control node without etcd', ({ pods }) => pods.delete('etcd-c1'), [false, true]],
  ['an external etcd', ({ pods }) => pods.delete('etcd-c1') && pods.delete('etcd-c2'), [true, true]],
  ['a distribution without static pods', ({ pods }) => pods.clear(), [false, false]],
])('etcd health with %s', async (_, disturb, healthy) => {
  const world = createWorld()
  for (const name of ['c1', 'c2']) world.addNode(name, 'control')
  disturb(world)
  expect((await world.provider.etcdHealth(world.cluster)).members.map((member) => member.healthy)).toEqual(healthy)
})
