/** `kobe node retire` on real kubelets in two pools that serve requests. `integration/nodes/retire` has its rules. */
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import { expectEnd, leftoversIn } from '../../support/harness/maintain-world.ts'
import {
  BOTH_POOLS,
  deployOnOldPool,
  FIVE_ON_POOLS,
  isMovable,
  labelPools,
  NEW_POOL,
  OLD_LABEL,
  OLD_POOL,
} from '../../support/harness/real-nodes/node-pools.ts'
import type { Deployed, Service } from '../../support/harness/real-nodes/services.ts'
import { type SignalsWorld, startSignalsWorld } from '../../support/harness/real-nodes/signals.ts'
import { PATIENCE_MS } from '../../support/harness/real-nodes/world.ts'
import { needs } from '../../support/needs.ts'
import { ok } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const QUICK_SERVICES: readonly Service[] = [
  { name: 'shop', kind: 'Deployment', pods: 4, startSeconds: 2 },
  { name: 'members', kind: 'StatefulSet', pods: 3, startSeconds: 1 },
  { name: 'ingress', kind: 'DaemonSet', pods: BOTH_POOLS.length, startSeconds: 1 },
]
const P99 = './checks/p99-below 300ms service=shop --window 8s'
const COMMAND = '-- ./patch.sh {node}'
const DELETABLE = `The emptied nodes may be deleted: ${OLD_POOL.join(', ')}.`

const movablePods = ({ pods }: Deployed) => pods.list().filter(isMovable)

/** Returns the nodes that have a pod other than a DaemonSet's, Ready or not. */
const hostsOf = (services: Deployed) => [...new Set(movablePods(services).map(({ spec }) => spec.nodeName))].sort()

describe.runIf(needs('kubectl', 'cluster', 'prometheus'))('retiring real workers', { timeout: PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let world: SignalsWorld

  const retire = (flags: string) => world.shell(`kobe node retire --yes --label ${OLD_LABEL} ${flags}`)
  const cordoned = async () =>
    (await leftoversIn(world.client)).flatMap((one) => /^(\S+): cordon$/.exec(one)?.[1] ?? [])

  /** Edits the network settings in the /run of each new node. With an MTU that no interface accepts, no sandbox can be created. */
  async function editNetworkOfNewPool(edit: string): Promise<void> {
    for (const node of NEW_POOL) await ok('sed', ['-i', edit, world.machines.runFile(node, 'cni/pods.conflist')])
  }

  beforeAll(async () => {
    world = await startSignalsWorld(cleanup, BOTH_POOLS)
    await labelPools(world)
  }, PATIENCE_MS)
  afterEach(async () => {
    await retire('--abort').ended
    await editNetworkOfNewPool('s/"mtu": 1, //')
    await world.reset()
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync(), PATIENCE_MS)

  /**
   * Deploys the services on the old pool, and expects that none of their requests fails during `work`.
   * Returns how many pods of each service were evicted, and the node of each first pod that is gone.
   */
  async function withoutFailedRequest(list: readonly Service[], work: (services: Deployed) => Promise<void>) {
    await using services = await deployOnOldPool(world, list)
    expect(hostsOf(services)).toEqual(OLD_POOL)
    const firstPods = movablePods(services)
    const seen = await services.measure(() => work(services))
    for (const { name, requests, failures } of seen) say(`${name}: ${failures.length} of ${requests} requests failed`)
    expect(seen.filter(({ requests, failures }) => requests === 0 || failures.length > 0)).toEqual([])
    const live = movablePods(services).flatMap(({ metadata }) => (metadata.deletionTimestamp ? [] : metadata.uid))
    return {
      evictions: Object.fromEntries(seen.map(({ name, evictions }) => [name, evictions])),
      movedFrom: firstPods.filter(({ metadata }) => !live.includes(metadata.uid)).map(({ spec }) => spec.nodeName),
    }
  }

  /** Expects a success that has left every pod Ready on the new pool. */
  async function expectRetired(run: ReturnType<typeof retire>, services: Deployed): Promise<void> {
    const output = await expectEnd(run, 0, '2 of 2 nodes done.')
    say(output)
    expect(output.trimEnd().split('\n').at(-1)).toBe(DELETABLE)
    // Kobe evicts a node's DaemonSet pod before the command, and does not wait for the pod that replaces it there.
    const unsettled = services.unsettled().filter((name) => name !== 'ingress' || world.user.ran().length === 0)
    expect([unsettled, hostsOf(services).filter((node) => !NEW_POOL.includes(node ?? ''))]).toEqual([[], []])
    expect(await cordoned()).toEqual(OLD_POOL)
  }

  /** Expects a failure that blames one new node, and has left every pod Ready on the old pool, which has no mark of the run. */
  async function expectTakenBack(run: ReturnType<typeof retire>, services: Deployed, cause: string): Promise<void> {
    const output = await expectEnd(run, 9, cause, '0 of 2 nodes done.')
    say(output)
    const suspect = /Suspect: (\w+)\./.exec(output)?.[1]
    expect(NEW_POOL).toContain(suspect)
    expect([await cordoned(), world.user.ran(), services.unsettled()]).toEqual([[suspect], [], []])
    for (const name of ['shop', 'members']) expect(OLD_POOL).toEqual(expect.arrayContaining(services.nodesOf(name)))
    const leftovers = await leftoversIn(world.client)
    expect(leftovers.filter((one) => OLD_POOL.some((node) => one.startsWith(`${node}:`)))).toEqual([])
  }

  test('a good pool gets each pod once and costs no request, and an abort gives the old pool back', async () => {
    const { evictions } = await withoutFailedRequest(FIVE_ON_POOLS, (services) => expectRetired(retire(''), services))
    expect(evictions).toEqual({ slow: 2, together: 2, members: 3, single: 1, ingress: 0 })

    say(await expectEnd(retire('--abort'), 0, `These nodes are given back: ${OLD_POOL.join(', ')}.`))
    await expect.poll(() => leftoversIn(world.client)).toEqual([])
  })

  test('a pool on which pods cannot start gets one pod, and the old pool is back in service', async () => {
    const { movedFrom } = await withoutFailedRequest(QUICK_SERVICES, async (services) => {
      await editNetworkOfNewPool('s/"isGateway"/"mtu": 1, &/')
      await expectTakenBack(retire(`--node-timeout 20s --soak 5s ${COMMAND}`), services, 'FailedCreatePodSandBox')
    })
    expect(movedFrom).toHaveLength(1)
  })

  test('a pool on which pods are Ready but slow gets one pod, and the latency returns by itself', async () => {
    const { movedFrom } = await withoutFailedRequest(QUICK_SERVICES, async (services) => {
      await world.applyPatch('slow', NEW_POOL)
      await world.untilPasses(P99)
      const run = retire(`--healthy-if '${P99}' --soak 10s ${COMMAND}`)
      await expectTakenBack(run, services, 'recovered once they had left')
      say(await expectEnd(world.shell(P99), 0, 'p99 over'))
    })
    expect(movedFrom).toHaveLength(1)
  })

  test('after kill -9 in the second drain, a resume moves no pod twice and repeats no command', async () => {
    const { evictions } = await withoutFailedRequest(QUICK_SERVICES, async (services) => {
      const run = retire(`--soak 3s ${COMMAND}`)
      // The first node's command also unsettles a service, because Kobe evicts that node's DaemonSet pod before it.
      await run.says('[2/2]')
      await run.reaches('the second drain', () =>
        movablePods(services).some(
          ({ metadata, spec }) => metadata.deletionTimestamp && spec.nodeName !== world.user.ran()[0],
        ),
      )
      run.child.kill('SIGKILL')
      say((await run.ended).output)
      expect([run.child.signalCode, world.user.ran().length, await cordoned()]).toEqual(['SIGKILL', 1, OLD_POOL])

      await expectRetired(world.shell(`kobe node retire --yes --resume ${COMMAND}`), services)
    })
    expect([evictions, world.user.ran().sort()]).toEqual([{ shop: 4, members: 3, ingress: 2 }, OLD_POOL])
  })
})
