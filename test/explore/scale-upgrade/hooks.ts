/** The Jobs of hooks, and the order that they must keep. */

import { type NodeAction, takesNodeDown } from '../../../src/core/nodes/state/action.ts'
import { BATCHES_LABEL } from '../../../src/core/nodes/state/hooks.ts'
import type { Step } from '../engine/model.ts'
import type { SimJob, World } from './world.ts'

export const HOOKS = (['BeforeOperation', 'BeforeDrain', 'AfterDrain', 'AfterNode'] as const).map((when) => ({
  name: when.toLowerCase(),
  when,
  image: 'hook',
}))

type CreateJob = Extract<NodeAction, { kind: 'CreateJob' }>

const whenOf = ({ job }: CreateJob): string =>
  job.spec!.template.spec!.containers[0]!.env!.find(({ name }) => name === 'KOBE_HOOK')!.value!

const isOpen = ({ state }: SimJob): boolean => state === 'Pending' || state === 'Running'

export function hookInvariants(
  { jobs, touched, cluster, members }: World,
  action: NodeAction,
): Record<string, boolean> {
  const node = 'node' in action ? action.node : undefined
  const when = action.kind === 'CreateJob' ? whenOf(action) : undefined
  const has = (moment: string, of = node) =>
    jobs.some((job) => job.when === moment && job.state === 'Succeeded' && (!of || job.node === of))
  // A resumed operation may have nothing left to do but a hook that is owed.
  const isChange =
    node !== undefined && action.kind !== 'ReleaseNode' && when !== 'BeforeOperation' && when !== 'AfterNode'
  const lock = action.kind === 'SetCluster' ? action.status.operation : cluster.status?.operation
  const startsBatch = lock?.batch !== undefined && cluster.status?.operation?.batch === undefined
  const member = members.find(({ name }) => name === node)
  const succeeds = lock === undefined && cluster.status?.operation?.outcome?.phase === 'Succeeded'
  const hasFailure = jobs.some(({ state }) => state === 'Failed')
  return {
    'H1: a node is touched before the first hook has succeeded': !isChange || has('BeforeOperation', ''),
    'H2: a node is cordoned before its images are there and its hook has succeeded':
      action.kind !== 'CordonNode' || (has('Pull') && has('BeforeDrain')),
    'H2: the hook after a drain finds pods': when !== 'AfterDrain' || member?.pods === 'none',
    'H3: a node goes down before its hook has succeeded': !takesNodeDown(action) || has('AfterDrain'),
    'H4: a batch begins, or the operation ends, before the last hook of a node':
      (!startsBatch && lock !== undefined) || (touched.length === 0 && !jobs.some(isOpen)),
    'H4: the last hook runs beside an earlier one':
      when !== 'AfterNode' || !jobs.some((job) => isOpen(job) && job.when !== when),
    'H5: the operation goes on after a failed hook': !hasFailure || !(startsBatch || succeeds),
    'H6: a node is uncordoned under its hook':
      action.kind !== 'ReleaseNode' || !jobs.some((job) => job.node === node && isOpen(job)),
  }
}

export function applyToJobs(world: World, action: NodeAction): World {
  if (action.kind === 'DeleteJob')
    return { ...world, jobs: world.jobs.filter(({ name }) => name !== action.metadata.name) }
  if (action.kind === 'CordonNode') return touch(world, action.node)
  if (action.kind !== 'CreateJob') return world
  const { name = '', labels } = action.job.metadata
  const job = {
    name,
    node: action.node,
    when: whenOf(action),
    batches: Number(labels?.[BATCHES_LABEL]),
    state: 'Pending' as const,
  }
  const next = { ...world, jobs: [...world.jobs, job].sort((a, b) => a.name.localeCompare(b.name)) }
  return job.when === 'BeforeDrain' ? touch(next, job.node) : next
}

const touch = (world: World, node: string): World => ({
  ...world,
  touched: [...new Set([...world.touched, node])].sort(),
})

function withState(world: World, job: SimJob, state: SimJob['state']): World {
  const isLast = job.when === 'AfterNode' && state !== 'Running'
  return {
    ...world,
    jobs: world.jobs.map((one) => (one === job ? { ...job, state } : one)),
    touched: world.touched.filter((node) => !isLast || node !== job.node),
  }
}

/** Only the hook on a drained node is seen running, which is enough for the rules and keeps the worlds small. */
export function* jobSteps(world: World): Iterable<Step<World>> {
  for (const job of world.jobs.filter(isOpen)) {
    const state = job.state === 'Pending' && job.when === 'AfterDrain' ? 'Running' : 'Succeeded'
    yield { label: `${job.when} of ${job.node} is ${state}`, fair: true, next: withState(world, job, state) }
  }
}

export const failedHooks = (world: World): World[] =>
  world.jobs.filter(isOpen).map((job) => withState(world, job, 'Failed'))
