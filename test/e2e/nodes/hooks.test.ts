/** Hooks, and upgrades by a Job, on simulated nodes. No container runs there, so the test plays the upgrade's effect. */

import { describe, expect, test } from 'vitest'
import { JOBS } from '../../../src/api/builtin/batch.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { DISRUPTION_BUDGETS } from '../../../src/api/builtin/policy.ts'
import type { Hook } from '../../../src/api/v1alpha1/node-jobs.ts'
import { NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { POD_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { createInformer } from '../../../src/kube/cache/informer.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { NAMESPACE, startNodesWorld } from '../../support/harness/nodes-world.ts'

const MOMENTS = ['BeforeOperation', 'BeforeDrain', 'AfterDrain', 'AfterNode'] as const
const FAILS = { annotations: { [POD_ANNOTATIONS.exitCode]: '3' } }
const UPGRADE = { type: 'Upgrade', version: '1.36.4' } as const
const ONE_NODE = { selector: { names: ['worker-1'] } }

const hooks = (changes: Partial<Record<Hook['when'], Partial<Hook>>> = {}) =>
  MOMENTS.map((when) => ({ name: when.toLowerCase(), when, image: 'hook', ...changes[when] }))

/** The workers of the demo, under provider reboot. */
const byJob = (upgrade: object = {}) => ({
  provider: { type: 'reboot', simulated: null, reboot: { upgrade: { image: 'upgrade', ...upgrade } } },
  nodeGroups: [{ name: 'workers', type: 'worker' }],
})

async function startWorld(spec: object, control = 0) {
  const world = await startNodesWorld({ size: { control, workers: 2, etcd: 0 }, timings: { runForMs: 50 } })
  const stop = new AbortController()
  // They would only make the drains slower.
  for (const budget of (await world.client.list(DISRUPTION_BUDGETS)).items)
    await world.client.delete(DISRUPTION_BUDGETS, refOf(budget))
  await world.patchCluster(spec)
  await world.startOperator()
  await world.settled()

  /** Every Job, cordon and uncordon, with the resource version that orders them. */
  const events: [number, string][] = []
  const [jobs, nodes] = [createInformer(world.client, JOBS), createInformer(world.client, NODES)]
  await Promise.all([jobs.start(stop.signal), nodes.start(stop.signal)])
  const seen = new Set<string>()
  const upgrades: Promise<unknown>[] = []
  jobs.on(() => {
    for (const { metadata, spec, status } of jobs.list()) {
      const env = new Map(spec!.template.spec!.containers[0]!.env!.map(({ name, value }) => [name, value]))
      const [what, node] = [env.get('KOBE_HOOK') ?? 'upgrade', env.get('KOBE_NODE_NAME')!]
      const elsewhere = spec!.template.spec!.nodeName === node ? '' : ' elsewhere'
      if (!seen.has(metadata.uid)) events.push([Number(metadata.resourceVersion), `${what} ${node}${elsewhere}`])
      seen.add(metadata.uid)
      if (what !== 'upgrade' || !status?.succeeded) continue
      const body = { status: { nodeInfo: { kubeletVersion: env.get('KOBE_KUBERNETES_VERSION') } } }
      if (!seen.has(node))
        upgrades.push(world.client.patch(NODES, { name: node }, { type: 'merge', body }, { subresource: 'status' }))
      seen.add(node)
    }
  })
  const cordoned = new Set<string>()
  nodes.on(() => {
    for (const {
      metadata: { name, resourceVersion },
      spec,
    } of nodes.list()) {
      if (cordoned.has(name) === Boolean(spec?.unschedulable)) continue
      events.push([Number(resourceVersion), `${cordoned.delete(name) ? 'uncordon' : 'cordon'} ${name}`])
      if (spec?.unschedulable) cordoned.add(name)
    }
  })
  return {
    ...world,
    /** Runs an operation to its end. Pulls are left out of `story` unless the test is about them. */
    async run(name: string, operation: Parameters<typeof world.begin>[1], meanwhile?: () => Promise<unknown>) {
      events.length = 0
      await world.begin(name, operation)
      await meanwhile?.()
      const { phase, message } = (await world.ended(name)).status!
      const all = events.toSorted(([a], [b]) => a - b).map(([, what]) => what)
      return { phase, message, all, story: all.filter((what) => !what.startsWith('Pull')) }
    },
    hasSeen: (what: string) => world.until(what, async () => events.some(([, one]) => one === what)),
    jobs: async () => (await world.client.list(JOBS)).items,
    async [Symbol.asyncDispose]() {
      stop.abort()
      await Promise.all(upgrades)
      await world[Symbol.asyncDispose]()
    },
  }
}

describe('on simulated nodes', { timeout: 120_000 }, () => {
  test('an upgrade pulls first, and runs its hooks in order', async () => {
    await using world = await startWorld({ ...byJob(), hooks: hooks() })
    const { phase, all } = await world.run('upgrade', UPGRADE)
    const turn = (node: string) =>
      ['Pull', 'Pull', 'BeforeDrain', 'cordon', 'AfterDrain', 'upgrade', 'uncordon', 'AfterNode'].map(
        (what) => `${what} ${node}`,
      )
    expect({ phase, all }).toEqual({
      phase: 'Succeeded',
      all: ['BeforeOperation worker-1', ...turn('worker-1'), ...turn('worker-2')],
    })
  })

  test('a missing image, a skipped minor version and a failed first hook each stop before any cordon', async () => {
    await using world = await startWorld(byJob({ timeout: '6s', annotations: { [POD_ANNOTATIONS.noImage]: 'true' } }))
    expect(await world.run('no-image', UPGRADE)).toMatchObject({
      phase: 'Failed',
      message: expect.stringMatching(/^PullFailed: worker-1: the pull of upgrade:v1.36.4 .*ImagePullBackOff/),
      story: [],
    })
    expect(await world.jobs()).toEqual([])

    await world.patchCluster({ hooks: hooks({ BeforeOperation: FAILS }) })
    expect(await world.run('first-hook', UPGRADE)).toMatchObject({
      phase: 'Failed',
      message: expect.stringContaining('HookFailed: worker-1: hook beforeoperation exited with 3'),
      all: ['BeforeOperation worker-1'],
    })

    // A control node of provider reboot needs kubeadm's static pods, so the demo's own provider stands in.
    await using demo = await startWorld({ hooks: hooks() }, 3)
    expect(await demo.run('skips', { ...UPGRADE, version: '1.38.0' })).toMatchObject({
      phase: 'Failed',
      message: expect.stringContaining('skips a minor version'),
      all: [],
    })
  })

  test('the last hook also runs after a failure and after a cancellation', async () => {
    await using world = await startWorld({ hooks: hooks({ AfterDrain: FAILS }).slice(2) })
    expect(await world.run('fails', { restart: {}, ...ONE_NODE })).toMatchObject({
      phase: 'Failed',
      message: expect.stringContaining('worker-1: hook afterdrain exited with 3'),
      story: ['cordon worker-1', 'AfterDrain worker-1', 'uncordon worker-1', 'AfterNode worker-1'],
    })

    await world.patchCluster({
      hooks: hooks({ AfterDrain: { annotations: { [POD_ANNOTATIONS.runFor]: '2s' } } }).slice(2),
    })
    await world.settled()
    const cancel = async () => {
      await world.hasSeen('cordon worker-1')
      await world.client.patch(
        NODE_OPERATIONS,
        { name: 'cancelled', namespace: NAMESPACE },
        { type: 'merge', body: { spec: { cancel: true } } },
      )
    }
    expect(await world.run('cancelled', { restart: {}, ...ONE_NODE }, cancel)).toMatchObject({
      phase: 'Cancelled',
      story: ['cordon worker-1', 'AfterDrain worker-1', 'uncordon worker-1', 'AfterNode worker-1'],
    })
  })

  test('a node that is replaced or removed gets its last hook on another node', async () => {
    await using world = await startWorld({ hooks: hooks().slice(1) })
    const turn = (node: string) => [
      `BeforeDrain ${node}`,
      `cordon ${node}`,
      `AfterDrain ${node}`,
      `AfterNode ${node} elsewhere`,
    ]
    await world.want('workers', { image: 'v2' })
    expect(await world.run('replace', { strategy: 'Replace', ...ONE_NODE })).toMatchObject({
      phase: 'Succeeded',
      story: turn('worker-1'),
    })
    await world.settled()
    expect(await world.run('remove', { type: 'Scale', nodes: ['worker-2'] })).toMatchObject({
      phase: 'Succeeded',
      story: turn('worker-2'),
    })
  })
})
