/**
 * Defects that lie just outside an exemption of the observer of generated clusters. If that exemption grows too wide,
 * its defect is no longer caught. Each name ends with what the exemption must not cover.
 */
import type { PlantedDefect } from './planted-defect.ts'
import { breaking } from './pods-and-data-defects.ts'

export const EXEMPTION_DEFECTS: readonly PlantedDefect[] = [
  ...breaking('N45', [
    [
      'a staying node is not watched, although it has a moved pod',
      'availability/proof/watched-nodes',
      "profile.fate !== 'Removed' ||",
      'true ||',
      'cluster 47',
    ],
  ]),
  ...breaking('N14', [
    [
      'the trial is skipped for a pod without a node, although Kobe did not evict it',
      'availability/proof/proof',
      'letsPodsWait(facts) && hasPodsNeedingBatch(facts)',
      'letsPodsWait(facts) && facts.observed.scheduling.pods.some(lacksNode)',
      'cluster with a pod that never fits',
    ],
  ]),
  ...breaking('N37', [
    [
      "Kobe ends an autoscaler's machine, although it was not chosen",
      'scale/scale-down',
      'terminate(scale, entry.name, machine.id))',
      "facts.byName.get('auto-1')?.machine?.state === 'Running' ? terminate(scale, 'auto-1', 'm-auto-1') : terminate(scale, entry.name, machine.id))",
      'cluster 2247',
    ],
    [
      'a new node goes without a stop of its DaemonSet pods, although it has no fault',
      'run/stop-daemons',
      '|| !isServing(member)) return',
      "|| !isServing(member) || member.machine?.settings.image === 'v2') return",
      'cluster that is rotated twice',
    ],
  ]),
  ...breaking('N22', [
    [
      'a repeat stops, although the unseen recovery was in an earlier attempt',
      'run/plan-next',
      '  const work = workOf(facts)\n',
      "  const work = workOf(facts)\n  if (facts.observed.cluster.status.lastError) return fail(facts, { reason: 'PodsNotReady', message: 'no cause' })\n",
      'cluster 843',
    ],
    [
      'an operation stops for a workload, although its evicted pod was down after a restart',
      'run/plan-next',
      '  const work = workOf(facts)\n',
      "  const work = workOf(facts)\n  if (facts.lock.batches) return fail(facts, { reason: 'PodsNotReady', message: 'default/flapping is short' })\n",
      'cluster with a pod that has just crashed again',
    ],
  ]),
  ...breaking('N26', [
    [
      'a successor preempts a protected pod beside a dead node, although it comes from a sound one',
      'state/run-facts',
      '  const counts = countByType(observed.members)',
      `  const blind = observed.scheduling && { ...observed.scheduling, budgets: [] }
  const operation = { ...observed.operation, spec: { ...observed.operation.spec, selector: { names: ['worker-2'] } } }
  if (!lock.done) observed = { ...observed, scheduling: blind, operation }
  const counts = countByType(observed.members)`,
      'cluster that is crowded beside a dead node',
    ],
  ]),
  ...breaking('N34', [
    [
      'a closed node fails its turn and is no suspect, although its DaemonSet pods run',
      'run/node-step',
      'hasNode(member) && member.node?.ready !== true',
      "hasNode(member) && (!member.node?.ready || member.node.taints?.some(({ key }) => key.startsWith('example.com')))",
      'cluster 128',
    ],
  ]),
  ...breaking('N36', [
    [
      'a retirement is refused for a taint, although no node has it',
      'preview/planned-retirement',
      'roomRefusal(facts, chosen),\n    daemons',
      "{ reason: 'NoRoom', message: 'untolerated taint example.com/agent-not-ready' }",
      'cluster 38',
    ],
  ]),
  ...breaking('N11', [
    [
      'an operation fails for an only copy, although its node is not chosen',
      'run/plan-next',
      '  if (kept !== undefined) return',
      "  if (facts.observed.scheduling?.volumes?.length) return fail(facts, { reason: 'LocalData', message: 'no cause' })\n  if (kept !== undefined) return",
      'cluster 269',
    ],
  ]),
  ...breaking('N40', [
    [
      'later soaks are over at once, although the first one has its length',
      'availability/proof/soak-record',
      'const until = facts.now + soakMs(facts)',
      'const until = facts.now + (lock.proven ? 0 : soakMs(facts))',
      'cluster 11',
    ],
    [
      'the service checks get no later soak, although another workload is on trial',
      'availability/proof/soak-record',
      '(serviceChecks(facts).length === 0 ||',
      '(serviceChecks(facts).length === 0 || facts.lock.proven ||',
      "a later workload's check fails now and then under rotate",
    ],
  ]),
]
