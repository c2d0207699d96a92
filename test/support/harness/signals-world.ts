/** A world of `inWorld` in which the same test can drive the operator or `kobe node maintain`, with functions as health checks. */
import { NODES } from '../../../src/api/builtin/node.ts'
import type { Overrides } from '../../../src/api/v1alpha1/overrides.ts'
import { MANAGED_CLUSTERS } from '../../../src/api/v1alpha1/resources.ts'
import { omitUndefined } from '../../../src/base/omit-undefined.ts'
import { KubeError } from '../../../src/kube/errors.ts'
import { isReady, podsOfApp, type Stored } from '../../explore/clusters/api-server.ts'
import { CLUSTER, inWorld, type MessyWorld, MINUTE_MS } from '../../explore/clusters/run-scenario.ts'
import { type Ingredient, restartOf, type Scenario } from '../../explore/clusters/scenario.ts'
import { runVirtually } from './virtual-run.ts'

export const DRIVERS = ['operator', 'maintain'] as const

export interface Check {
  readonly role: 'Service' | 'Recovery'
  readonly isOfNode?: true
  passes(node: string | undefined): boolean | 'hangs'
}

interface Request {
  readonly checks?: readonly Check[]
  readonly soak?: string
  readonly nodeTimeout?: string
  readonly recoveryTimeout?: string
  readonly loadBalancerDelay?: string
  readonly overrides?: Overrides
  readonly retry?: readonly string[]
  /** Kobe is killed once, when the operation's status first matches this, and is then started again. */
  readonly crashesAt?: RegExp | undefined
}

const nameOf = (index: number): string => `check-${index + 1}`
const checkNamed = (checks: readonly Check[], name: string): Check => checks.find((_, index) => nameOf(index) === name)!
const shows = (pattern: RegExp | undefined, { message, nodes }: Stored = {}): boolean =>
  pattern?.test(JSON.stringify([message, nodes])) === true

async function byOperator(world: MessyWorld, request: Request, crashed: () => void): Promise<Stored> {
  const { api, clock } = world
  const { checks = [], soak, nodeTimeout, recoveryTimeout, loadBalancerDelay, overrides } = request
  const healthChecks = checks.map(({ role }, index) => ({
    name: nameOf(index),
    type: 'command',
    role,
    recoveryTimeout,
  }))
  const spec = {
    healthChecks,
    nodeTimeout: nodeTimeout ?? '30m',
    pace: { soakTime: soak },
    drain: { loadBalancerDelay },
  }
  api.patch(MANAGED_CLUSTERS, CLUSTER, JSON.parse(JSON.stringify({ spec })))
  world.commands.answer = async ({ name }, _input, { signal }) => {
    const answer = checkNamed(checks, name).passes(undefined)
    if (answer === 'hangs') await clock.after(60 * MINUTE_MS, signal)
    return answer === true ? undefined : 'it exited with 1'
  }
  let { crashesAt } = request
  api.listeners.push(({ object }) => {
    if (object.kind !== 'NodeOperation' || !shows(crashesAt, object.status)) return
    crashesAt = undefined
    crashed()
    clock.setTimer(0, world.restartOperator)
  })
  await world.operate(omitUndefined({ overrides }))
  return world.status()
}

async function byMaintain(world: MessyWorld, request: Request, crashed: () => void): Promise<Stored> {
  const { checks = [], retry = [], crashesAt, ...options } = request
  const run = (pattern: RegExp | undefined) =>
    runVirtually(world, {
      options,
      retry,
      checks: checks.map(({ role, isOfNode }, index) => ({
        name: nameOf(index),
        role,
        command: [isOfNode ? '{node}' : ''],
      })),
      async answer({ name }, node, signal) {
        const answer = checkNamed(checks, name).passes(node)
        if (answer !== 'hangs') return Number(!answer)
        await world.clock.after(MINUTE_MS, signal)
        return 'TimedOut'
      },
      diesWhen: (status) => shows(pattern, status),
    })
  const first = await run(crashesAt)
  if (!first.isKilled) return first
  crashed()
  return await run(undefined)
}

function watch(world: MessyWorld, driver: (typeof DRIVERS)[number]) {
  const { api, clock } = world
  const evictions: string[] = []
  const boots: string[] = []
  const bootTimes: number[] = []
  const cordonChanges: { node: string; at: number }[] = []
  const fewest = new Map<string, number>()
  let crashes = 0
  api.listeners.push(({ type, object, old }) => {
    const { kind, metadata, spec, status } = object
    if (type === 'EVICTED') evictions.push(`${metadata.labels.app} ${spec.nodeName}`)
    const app = kind === 'Pod' ? metadata.labels?.app : undefined
    if (app) fewest.set(app, Math.min(fewest.get(app) ?? 99, podsOfApp(api, app).filter(isReady).length))
    if (kind !== 'Node' || !old) return
    if (spec?.unschedulable !== old.spec?.unschedulable) cordonChanges.push({ node: metadata.name, at: clock.now() })
    // If a fault writes to the Node during its boot, the simulated kubelet repeats that boot at once.
    const isRepeated = clock.now() - (bootTimes.at(-1) ?? 0) < 2_000
    if (status.nodeInfo.bootID === old.status.nodeInfo.bootID || isRepeated) return
    boots.push(metadata.name)
    bootTimes.push(clock.now())
  })
  return {
    ...world,
    evictions,
    boots,
    crashes: () => crashes,
    run: (request: Request) => (driver === 'operator' ? byOperator : byMaintain)(world, request, () => crashes++),
    cordoned: () => api.all(NODES).flatMap(({ metadata, spec }) => (spec?.unschedulable ? metadata.name : [])),
    cordonTimes: (name: string) => cordonChanges.flatMap(({ node, at }) => (node === name ? at : [])),
    evictionsOf: (node: string) => evictions.filter((one) => one.endsWith(node)).length,
    fewestReady: (app: string) => fewest.get(app),
    lastBootAt: () => bootTimes.at(-1) ?? 0,
    secondsBetweenBoots: () => bootTimes.slice(1).map((at, index) => (at - bootTimes[index]!) / 1000),
    /** Answers as a ValidatingAdmissionPolicy does. */
    refuseUncordons(message: string): void {
      const patch = api.patch.bind(api)
      api.patch = (type, ref, body: Stored, options) => {
        if (type.kind === 'Node' && body.spec?.unschedulable === null)
          throw new KubeError('Invalid', message, { status: 422, message })
        return patch(type, ref, body, options)
      }
    },
  }
}

export type SignalsWorld = ReturnType<typeof watch>

export const inSignalsWorld = (
  driver: (typeof DRIVERS)[number],
  ingredient: Omit<Ingredient, 'name'>,
  act: (world: SignalsWorld) => Promise<void>,
  more: Partial<Scenario> = {},
): Promise<void> => inWorld(restartOf(ingredient, more), (world) => act(watch(world, driver)))
