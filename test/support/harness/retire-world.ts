/** A world of `inWorld` for `kobe node retire`: its five workers are the old pool, and a test adds the new nodes. */
import { NODES } from '../../../src/api/builtin/node.ts'
import { Annotation, Label } from '../../../src/api/v1alpha1/labels.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import type { CommandOutcome, RunOptions } from '../../../src/core/maintain/record/record.ts'
import { NODE_ANNOTATIONS } from '../../../src/embedded-kubernetes/simulation/annotations.ts'
import { type NodeSpec, renderNode } from '../../../src/embedded-kubernetes/simulation/node-spec.ts'
import { isReady, podsOfApp, type Stored } from '../../explore/clusters/api-server.ts'
import { CLUSTER, inWorld, type MessyWorld } from '../../explore/clusters/run-scenario.ts'
import { type App, restartOf } from '../../explore/clusters/scenario.ts'
import { abortVirtually, runVirtually, type VirtualRun } from './virtual-run.ts'

export const OLD = ['worker-1', 'worker-2', 'worker-3', 'worker-4', 'worker-5']
export const OLD_POOL = { matchLabels: { pool: 'old' } }
export const BAD_IMAGE = { annotations: { [NODE_ANNOTATIONS.noImage]: 'true' } }

export interface Retirement extends Omit<VirtualRun, 'command' | 'diesWhen'> {
  readonly replaces?: boolean
  readonly command?: (node: string) => CommandOutcome | Promise<CommandOutcome>
  /** The service check. */
  readonly isHealthy?: () => boolean
  /** The process is killed when the operation's status first matches this. */
  readonly diesAt?: RegExp
}

function watch(world: MessyWorld, apps: readonly App[]) {
  const { api } = world
  const evictions: { app: string; node: string }[] = []
  /** Each command, with the apps that lacked a Ready pod on other nodes when it started. */
  const commands: { node: string; short: string[] }[] = []
  const fewest = new Map<string, number>()
  const readyPods = (app: string): Stored[] =>
    podsOfApp(api, app).filter((pod) => isReady(pod) && !pod.metadata.deletionTimestamp)
  api.listeners.push(({ type, object: { kind, metadata, spec } }) => {
    const app = kind === 'Pod' ? metadata.labels?.app : undefined
    if (type === 'EVICTED') evictions.push({ app, node: spec.nodeName })
    if (app) fewest.set(app, Math.min(fewest.get(app) ?? 99, readyPods(app).length))
  })
  const nodesWith = (has: (node: Stored) => unknown): string[] =>
    api.all(NODES).flatMap((node) => (has(node) ? node.metadata.name : []))
  const shortApps = (node: string): string[] =>
    apps
      .filter(({ kind }) => kind !== 'DaemonSet')
      .filter(({ name, replicas }) => readyPods(name).filter(({ spec }) => spec.nodeName !== node).length < replicas)
      .map(({ name }) => name)

  function retire({
    replaces = false,
    command,
    isHealthy,
    diesAt,
    options,
    ...more
  }: Retirement = {}): Promise<Stored> {
    const retirement: RunOptions['retirement'] = { replaces, hasCommand: command !== undefined }
    return runVirtually(world, {
      selector: OLD_POOL,
      options: { nodeTimeout: '10m', ...options, retirement },
      checks: isHealthy ? [{ name: '--healthy-if', role: 'Service', command: [''] }] : [],
      answer: async () => Number(!isHealthy?.()),
      diesWhen: ({ message, nodes }) => diesAt?.test(JSON.stringify([message, nodes])) === true,
      async command(node) {
        if (command === undefined) return 0
        commands.push({ node, short: shortApps(node) })
        return await command(node)
      },
      ...more,
    })
  }

  return {
    ...world,
    evictions,
    commands,
    retire,
    abort: (selector?: typeof OLD_POOL) => abortVirtually(world, 'retire', selector),
    addNode(name: string, more: Partial<NodeSpec> = {}): void {
      api.create(NODES, renderNode({ name, ...more, labels: { pool: 'new', ...more.labels } }))
    },
    deleteNode(name: string): CommandOutcome {
      api.delete(NODES, { name })
      return 0
    },
    hostsOf: (app: string): string[] => [...new Set(readyPods(app).map(({ spec }) => spec.nodeName as string))].sort(),
    readyPods,
    fewestReady: (app: string) => fewest.get(app),
    drainedNodes: (): string[] => [...new Set(evictions.map(({ node }) => node))].filter((node) => OLD.includes(node)),
    cordoned: () => nodesWith(({ spec }) => spec.unschedulable),
    excluded: () => nodesWith(({ metadata }) => metadata.labels[Label.excludeFromLoadBalancers]),
    guarded: () => nodesWith(({ metadata }) => metadata.annotations[Annotation.scaleDownDisabled]),
    /** Returns the nodes with any annotation or taint of Kobe. */
    marked: () =>
      nodesWith(({ metadata, spec }) => /"kobe\.kunobi/.test(JSON.stringify([metadata.annotations, spec.taints]))),
  }
}

export type RetireWorld = ReturnType<typeof watch>

export const inRetireWorld = (apps: readonly App[], act: (world: RetireWorld) => Promise<void>): Promise<void> =>
  inWorld(restartOf({ apps }), async (world) => {
    world.api.delete(MANAGED_CLUSTERS, CLUSTER)
    for (const name of OLD) world.api.patch(NODES, { name }, { metadata: { labels: OLD_POOL.matchLabels } })
    await act(watch(world, apps))
  })
