/**
 * Defects to plant in the trial of new and staying nodes, and in the checks before a machine goes for good. Each is
 * caught by a cell of the table of safeguards, and all are part of `npm run test:proofs`.
 */
import type { PlantedDefect } from './planted-defect.ts'
import { breaking } from './pods-and-data-defects.ts'

const TARGETS = 'availability/proof/targets'
const REMOVAL = 'run/before-removal'
const DAEMONS = 'run/stop-daemons'

export const SAFEGUARD_DEFECTS: readonly PlantedDefect[] = [
  ...breaking('N45', [
    [
      'a changed node may lack its GPUs',
      'availability/proof/watched-nodes',
      ' + missingResources(facts, watched).length',
      '',
      'idle GPUs vanish under maintain',
    ],
    [
      'a new node may lack its GPUs',
      'state/in-service',
      'lost.length === 0 ?',
      'true ?',
      'idle GPUs vanish under rotate',
    ],
  ]),
  ...breaking('N59', [
    [
      'ResourceSlices are not compared',
      'state/offer',
      '[...resources, ...devices]',
      'resources',
      'ResourceSlices vanish under maintain',
    ],
  ]),
  ...breaking('N60', [
    [
      'data in an emptyDir keeps no node',
      'limits/local-data',
      ', ...inPods(member)]',
      ']',
      'a database has its data in an emptyDir under maintain',
    ],
    [
      'a Job without a retry postpones no node',
      'limits/workload',
      'matchLabels, lastAttempts }',
      'matchLabels }',
      'a Job has no retry under maintain',
    ],
  ]),
  ...breaking('N46', [
    [
      'only served workloads are tried',
      'availability/proof/untried',
      'workload.wanted > 1 ||',
      '',
      'a consumer crashes soon after its start under rollout',
    ],
    [
      'a failing DaemonSet waits for the timeout',
      'availability/proof/failing-daemons',
      'hasLasted(lost) ||',
      '',
      'a daemon crashes soon after its start under maintain',
    ],
  ]),
  ...breaking('N37', [
    [
      'a new node is no target',
      TARGETS,
      'if (!profile.launchesMachines || batch',
      'if (true || batch',
      'pods crash within the set soak under rotate',
    ],
    [
      'a staying node is no target',
      TARGETS,
      'scale.nodes.includes(name) ?',
      'true ?',
      'pods crash within the set soak under scale',
    ],
    [
      'the default soak is short',
      'availability/proof/proof',
      'DEFAULT_SOAK_MS = 30_000',
      'DEFAULT_SOAK_MS = 3_000',
      'pods crash within the default soak under maintain',
    ],
    [
      'a rotation keeps its drained node from the pods',
      'run/interruptions',
      "row(targetIsSuspect, 'Withdraw', 'Withdraw', 'Withdraw',",
      "row(targetIsSuspect, 'Withdraw', 'Withdraw', 'Ignore',",
      'a daemon crashes soon after its start under rotate',
    ],
    [
      'a start-first pod does not wait for the trial',
      'availability/records/records',
      'evicts && !awaitsTrial(facts)',
      'evicts',
      'a start-first pod would crash under rollout',
    ],
    [
      'a cordoned node is in service',
      'state/in-service',
      'if (node.isCordoned &&',
      'if (false &&',
      'targets are cordoned under no-surge',
    ],
    [
      'a replacement predicts no label',
      'limits/successor-labels',
      "if (facts.profile.fate !== 'Replaced' || scheduling === undefined) return stored",
      'return stored',
      'pods need a label of the old nodes under replace',
    ],
    [
      'a flapping pod stands in for a successor',
      'availability/workload-health',
      ' + countReadyFlapping(record, pods.ready)',
      '',
      'a flapping pod hides a failed successor under scale',
    ],
    [
      'the last pods go down with the node that they returned to',
      'run/drain-step',
      'if (returned !== undefined) return returned',
      '',
      'both replicas return to their node under rollout',
    ],
  ]),
  ...breaking('N38', [
    [
      'a retirement ends a machine with a pod on it',
      REMOVAL,
      'facts.profile.leavesNoPod &&',
      'false &&',
      'a single pod keeps returning under retire',
    ],
    [
      'a machine goes before its pods are Ready elsewhere',
      REMOVAL,
      'canTakePodsBack(facts, member) ?',
      'false ?',
      'successors start slowly under no-surge',
    ],
    [
      "a machine goes with a Service's last DaemonSet pod",
      REMOVAL,
      'return problem && keepMachine(facts, member, problem)',
      'return undefined',
      'the other daemon pods fail during the drain under scale',
    ],
    [
      "a node with a Service's last DaemonSet pod is drained in vain",
      'batches/preflight',
      '    foreseenDaemonsProblem(facts, going),\n',
      '',
      'a served daemon fits only old nodes under scale',
    ],
    ['DaemonSet pods get no signal', REMOVAL, '  stopDaemons,\n', '', 'a log shipper has to flush under rotate'],
    [
      'DaemonSet pods are not waited for',
      DAEMONS,
      '!isOverdue(pod, now)',
      'isLive(pod)',
      'a log shipper has to flush under scale',
    ],
    [
      'critical DaemonSet pods are evicted',
      DAEMONS,
      '!isCritical(pod) && ',
      '',
      'a log shipper has to flush under retire',
    ],
  ]),
  ...breaking('N39', [
    [
      'a node that falls silent in its drain is called empty',
      REMOVAL,
      'return why === undefined ?',
      'return true ?',
      'a node falls silent during its drain under empty',
    ],
    [
      'an unreachable node holds up the others',
      'limits/left-out',
      'if (unreachable !== undefined)',
      'if (false)',
      'a node of the pool is unreachable under empty',
    ],
  ]),
  ...breaking('N40', [
    [
      'an untried workload moves all of its pods at once',
      'availability/index',
      'rule(keptWhileUntried,',
      'rule(EXEMPT,',
      'a workload crashes after others have passed under rotate',
    ],
    [
      'nodes with untried workloads keep their place',
      'batches/node-order',
      'if (!scores?.size) return',
      'return',
      "only one workload's pods crash under rotate",
    ],
  ]),
  ...breaking('N41', [
    [
      'a pod moves before its room exists',
      'availability/kept-for-room',
      'if (problem === undefined) return []',
      'return []',
      'the autoscaler cannot launch under empty',
    ],
    [
      'the last Ready pod does not wait for an autoscaler',
      'state/make-room',
      'overridesOf(facts.observed).allowNoRoom === true &&',
      'false &&',
      'pods are evicted to wake the autoscaler under maintain',
    ],
  ]),
  ...breaking('N42', [
    [
      'an autoscaler may remove the targets',
      'run/beside-autoscalers',
      'withoutRefused(facts, guardTargets(facts))',
      '[]',
      'the autoscaler removes idle nodes under empty',
    ],
  ]),
]
