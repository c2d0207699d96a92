/** Every way in which Kobe takes a node away, and how a test starts it and waits for its end. */

import { withManagedClusterDefaults, withNodeOperationDefaults } from '../../../src/api/v1alpha1/defaults.ts'
import { MANAGED_CLUSTERS, NODE_OPERATIONS } from '../../../src/api/v1alpha1/resources.ts'
import { omitUndefined } from '../../../src/base/omit-undefined.ts'
import type { RunOptions } from '../../../src/core/maintain/record/record.ts'
import type { RolloutPlan } from '../../../src/core/nodes/state/cluster-insight.ts'
import { applyMergePatch } from '../../../src/embedded-kubernetes/control-plane/patch/merge-patch.ts'
import type { Stored } from '../../explore/clusters/api-server.ts'
import { CLUSTER, type MessyWorld, MINUTE_MS } from '../../explore/clusters/run-scenario.ts'
import { runVirtually, type VirtualRun } from '../harness/virtual-run.ts'
import { type Cell, NEW_IMAGE } from './cell.ts'
import type { Hazard, Traits } from './hazard.ts'

/** This is longer than the two minutes after which Kobe suspects a node. Each wait for it costs processor time. */
const NODE_TIMEOUT = '3m'
/** An operation that takes longer than this for each chosen node counts as one that never ends. */
const MAX_NODE_MS = 8 * MINUTE_MS
const STEP_MS = 2_000
/** The time that a frozen rotation gets to give its nodes back. */
const AFTER_FREEZE_MS = 20_000
const CHOSEN = { 'example.com/chosen': 'true' }

/** The operation's last status. Its phase is `Refused` if the plan ruled the run out. */
export type Ending = Stored & { readonly plan?: RolloutPlan }

export interface Way extends Traits {
  readonly hasControlNodes?: true
  run(world: MessyWorld, cell: Cell, hazard: Hazard): Promise<Ending>
}

function selectorOf(cell: Cell, { namesNodes }: Hazard) {
  if (namesNodes) return { names: [...cell.taken] }
  for (const name of cell.taken) cell.patchNode(name, { metadata: { labels: CHOSEN } })
  return { matchLabels: CHOSEN }
}

/** Each second of a soak costs processor time. */
function soakOf({ settings }: Hazard, { fate }: Traits): string | undefined {
  const { soak = fate === 'returns' ? '2s' : 'default' } = settings ?? {}
  return soak === 'default' ? undefined : soak
}

const deadlineOf = ({ clock, taken }: Cell): number => clock.now() + MAX_NODE_MS * Math.max(2, taken.length)

function configure({ api, commands }: MessyWorld, { check, way }: Cell, hazard: Hazard, scalingGroups: boolean) {
  const {
    nodeTimeout = NODE_TIMEOUT,
    drainTimeout,
    jobTimeout,
    loadBalancerDelay,
    maxUnavailable = 1,
    makeRoom,
    onTimeout,
  } = hazard.settings ?? {}
  const cluster = api.get(MANAGED_CLUSTERS, CLUSTER)
  const settings = way.fate.startsWith('replaced') ? NEW_IMAGE : {}
  const spec = {
    nodeTimeout,
    provider: { simulated: { scalingGroups } },
    nodeGroups: cluster.spec.nodeGroups.map((group: Stored) =>
      group.type === 'worker' ? { ...group, settings, maxUnavailable } : group,
    ),
    drain: {
      timeout: drainTimeout ?? null,
      onTimeout: onTimeout ?? null,
      loadBalancerDelay: loadBalancerDelay ?? null,
      makeRoom: makeRoom ? {} : null,
      waitCompleted: jobTimeout ? { timeout: jobTimeout } : null,
    },
    pace: { soakTime: soakOf(hazard, way) ?? null },
    healthChecks: check ? [{ name: 'signal', type: 'command', role: check.role }] : [],
  }
  commands.answer = async () => (check?.passes() ? undefined : 'it exited with 1')
  const changed = withManagedClusterDefaults(applyMergePatch(cluster, { spec }) as Stored)
  return api.client().replace(MANAGED_CLUSTERS, changed as Stored)
}

/** Returns a function that returns true once, when the hazard's moment for a kill has come. */
function killSwitch(cell: Cell, { isKilledWhen }: Hazard): () => boolean {
  let isDue = isKilledWhen !== undefined
  cell.onEnd(() => isDue && cell.harm('the hazard is set up wrongly: Kobe was never killed'))
  return () => {
    if (!isDue || !isKilledWhen?.(cell)) return false
    isDue = false
    return true
  }
}

/** Unlike the generated clusters, this cancels no frozen rotation, because the table judges what the freeze leaves behind. */
const byOperator =
  (specOf: (cell: Cell, hazard: Hazard) => object, { scalingGroups = false } = {}): Way['run'] =>
  async (world, cell, hazard) => {
    const { api, clock } = world
    await configure(world, cell, hazard, scalingGroups)
    await clock.advance(STEP_MS)
    const metadata = { name: 'operation', namespace: CLUSTER.namespace }
    const spec = { type: 'Rollout' as const, clusterRef: { name: CLUSTER.name }, ...specOf(cell, hazard) }
    const { overrides } = hazard.settings ?? {}
    api.create(
      NODE_OPERATIONS,
      withNodeOperationDefaults({ metadata, spec: { ...spec, ...(overrides && { overrides }) } }),
    )
    const status = (): Stored => api.get(NODE_OPERATIONS, metadata).status ?? {}
    const isOver = (): boolean => status().finishedAt && !api.get(MANAGED_CLUSTERS, CLUSTER).status.operation
    const isKilled = killSwitch(cell, hazard)
    // A freeze that the hazard has set is lifted again.
    const hasFrozen = (): boolean =>
      status().phase === 'Frozen' && api.get(MANAGED_CLUSTERS, CLUSTER).status.operation?.freeze
    for (const deadline = deadlineOf(cell); !isOver() && !hasFrozen() && clock.now() < deadline;) {
      await clock.advance(STEP_MS)
      cell.messages.add(status().message ?? '')
      if (isKilled()) world.restartOperator()
    }
    if (status().phase === 'Frozen') await clock.advance(AFTER_FREEZE_MS)
    return status()
  }

type Command = (cell: Cell, node: string) => Promise<void>

async function inParts(world: MessyWorld, cell: Cell, parts: NonNullable<Hazard['parts']>, run: VirtualRun) {
  for (let part = 0; ; part += 1) {
    const before = cell.wentDown.length
    const ending = await runVirtually(world, {
      ...run,
      ...(parts.isScheduled && {
        options: { ...run.options, scheduled: true },
        onlyIf: (node: string) => Number(cell.wentDown.includes(node)),
      }),
      isCancelledWhen: () => parts.ends(cell.wentDown.length - before, part),
    })
    if (ending.phase !== 'Cancelled') return ending
    parts.beforeResume(cell, part + 1)
  }
}

const byCommandLine =
  (command: Command | undefined, retirement?: RunOptions['retirement']): Way['run'] =>
  async (world, cell, hazard) => {
    const { check, clock, messages } = cell
    const { nodeTimeout = NODE_TIMEOUT, onTimeout: _onlyForOperators, ...settings } = hazard.settings ?? {}
    const deadline = deadlineOf(cell)
    world.stopOperator()
    const isKilled = killSwitch(cell, hazard)
    const run: VirtualRun = {
      selector: selectorOf(cell, hazard),
      options: omitUndefined<Partial<RunOptions>>({
        nodeTimeout,
        ...settings,
        soak: soakOf(hazard, cell.way),
        ...(retirement && { retirement }),
      }),
      checks: check ? [{ name: 'signal', role: check.role, command: ['signal'] }] : [],
      answer: async () => (check?.passes() ? 0 : 1),
      async command(node) {
        await command?.(cell, node)
        return 0
      },
      diesWhen({ phase, message = '' }) {
        if (!messages.has(message)) cell.say(`${phase}: ${message}`)
        messages.add(message)
        return clock.now() > deadline || isKilled()
      },
    }
    const first = hazard.parts ? await inParts(world, cell, hazard.parts, run) : await runVirtually(world, run)
    const ending = first.isKilled && clock.now() <= deadline ? await runVirtually(world, run) : first
    cell.say(`${ending.phase}: ${ending.message}`)
    const isDeletable = (name: string): boolean => cell.node(name)?.metadata.annotations['kobe.kunobi.ninja/retired']
    for (const name of command ? [] : cell.taken.filter(isDeletable)) cell.goesDown(name, 'is called deletable')
    return ending
  }

export const reboot: Command = async (cell, node) => {
  for (const state of ['Stopping', 'Starting'] as const) {
    cell.request(node, state)
    await cell.clock.after(STEP_MS)
  }
}

const terminate: Command = async (cell, node) => {
  cell.request(node, 'Terminating')
  await cell.clock.after(STEP_MS)
}

/** Like a scaling group, this launches a machine only if the group is below its size. A worker that joined early fills the place. */
const terminateInGroup: Command = async (cell, node) => {
  await terminate(cell, node)
  if (cell.targets.size < cell.wentDown.length) cell.launch(node.replace('worker', 'worker-new'))
}

const selected = (cell: Cell, hazard: Hazard): object =>
  hazard.bystanders || hazard.namesNodes ? { selector: selectorOf(cell, hazard) } : {}

const rotation = (more: object) => (cell: Cell, hazard: Hazard) => ({
  strategy: 'Replace',
  ...selected(cell, hazard),
  ...more,
})

const RETURNS = { fate: 'returns', endsMachine: false, copiesLabels: false } as const
const ROTATES = { endsMachine: true, copiesLabels: true, addsMachines: true, isOperator: true } as const
const REMOVES = { fate: 'removed', endsMachine: true, copiesLabels: false } as const

/**
 * `no-surge` and `group` are rotations: one without surge, and one of a scaling group that launches the successor itself. `replace`,
 * `retire` and `empty` are `kobe node retire`: with `--replace`, with a command that ends the machine, and without a command.
 */
export const WAYS = {
  maintain: { ...RETURNS, slides: true, run: byCommandLine(reboot) },
  rollout: {
    ...RETURNS,
    slides: true,
    isOperator: true,
    run: byOperator((cell, hazard) => ({ restart: { id: 'table' }, ...selected(cell, hazard) })),
  },
  upgrade: {
    ...RETURNS,
    takesEveryNode: true,
    isOperator: true,
    hasControlNodes: true,
    run: byOperator(() => ({ type: 'Upgrade', version: 'v1.36.9' })),
  },
  rotate: { ...ROTATES, fate: 'replacedAfter', slides: true, run: byOperator(rotation({})) },
  group: {
    ...{ ...ROTATES, fate: 'replacedAfter', copiesLabels: false },
    run: byOperator(rotation({}), { scalingGroups: true }),
  },
  'no-surge': { ...ROTATES, fate: 'replacedBefore', run: byOperator(rotation({ maxSurge: 0 })) },
  replace: {
    ...{ fate: 'replacedBefore', endsMachine: true, copiesLabels: false, promisesEmptyNodes: true },
    slides: true,
    run: byCommandLine(terminateInGroup, { replaces: true, hasCommand: true }),
  },
  retire: {
    ...REMOVES,
    promisesEmptyNodes: true,
    slides: true,
    run: byCommandLine(terminate, { replaces: false, hasCommand: true }),
  },
  empty: {
    ...REMOVES,
    promisesEmptyNodes: true,
    slides: true,
    endsMachine: false,
    run: byCommandLine(undefined, { replaces: false, hasCommand: false }),
  },
  scale: {
    ...REMOVES,
    isOperator: true,
    isAllOrNothing: true,
    run: byOperator(({ taken }) => ({ type: 'Scale', group: 'workers', nodes: taken })),
  },
} as const satisfies Readonly<Record<string, Way>>

export type WayName = keyof typeof WAYS
