/** Defects to plant in the rules that keep services up. The first of each rule is part of `npm run test:proofs`. */
import type { PlantedDefect } from './planted-defect.ts'
import { breaking } from './pods-and-data-defects.ts'

const RECOVERY = 'availability/recovery'
const HEALTH = 'availability/workload-health'
const SETS = 'availability/pod-sets'
const DAEMONS = 'availability/daemons'
const DAMAGE = 'availability/records/damage'

export const SERVICE_DEFECTS: readonly PlantedDefect[] = [
  ...breaking('N14', [
    [
      'a successor that is not Ready holds nothing',
      RECOVERY,
      'shortageProblem(facts, acceptsNoRoom, waiting) ??',
      '',
      'nodes-web-unready',
    ],
    [
      'a drained machine goes at once',
      'run/before-removal',
      'canTakePodsBack(facts, member) ?',
      'false ?',
      'rotation-web-unready',
    ],
    [
      'the end does not wait for Ready pods',
      'run/plan-next',
      'strandedProblem(facts) ??',
      'pendingProblem(facts) ??',
      'nodes-web-slow',
    ],
    [
      'the stored number falls',
      'availability/records/baselines',
      'Math.max(stored,',
      'Math.max(0,',
      'nodes-web-budget',
    ],
    [
      'a scale-down is a loss',
      HEALTH,
      'Math.min(before, workload.wanted - writtenOff.length) -',
      'before -',
      'nodes-web-shrunk',
    ],
    ['a refusal is not named', HEALTH, 'if (refusal !== undefined)', 'if (false)', 'rotation-web-refused'],
  ]),
  ...breaking('N15', [
    ['the last Ready pod is not kept', SETS, 'workload.wanted < 2 ?', 'true ?', 'nodes-web-slow'],
    [
      'members of a StatefulSet go together',
      SETS,
      'hasMembers(workload)) return 1',
      'hasMembers(workload)) return 9',
      'nodes-web-set-five',
    ],
    [
      'a batch takes all nodes that a workload fits',
      'availability/blocking-pods',
      'if (!isAtRisk) return []',
      'return []',
      'nodes-web-pair-full',
    ],
    ['a pinned pod is waited for', HEALTH, '&& !waitsForBatch(facts, pod)', '', 'nodes-web-pinned'],
    ['the wait counts as drain time', 'run/drain-overrides', 'momentOf(successorsReadyAt, 0)', '0', 'nodes-web-slow'],
    [
      'the new pod is not started first',
      'availability/eviction-rules',
      '= awaitingRestart(facts, workload) ?? []',
      '= []',
      'nodes-web-first-unready',
    ],
    [
      'gaps are not stored',
      'availability/records/records',
      'bounded(gapTotals(facts))',
      'undefined',
      'nodes-web-single',
    ],
  ]),
  ...breaking('N16', [
    ['a node is back without its daemons', 'run/node-step', 'awaitDaemons(facts, member) ??', '', 'nodes-web-daemon'],
    ['a daemon is Ready from before the boot', DAEMONS, 'startedAt > lastStart ||', 'true ||', 'nodes-web-daemon'],
    [
      'a suspect node forgets its daemons',
      DAEMONS,
      'const { beforeChange } = node ?? {}',
      'const beforeChange = undefined',
      'nodes-web-daemon-damage-manual',
    ],
    ['a replacement needs no daemons', 'state/ledger', 'return missing?.length', 'return false', 'rotation-web-daemon'],
  ]),
  ...breaking('N17', [
    [
      'damage is not stored',
      'run/release',
      'damage: damageAfter(facts, outcome)',
      'damage: undefined',
      'nodes-web-damage-mended',
    ],
    [
      'a deferred operation clears the damage',
      DAMAGE,
      'const earlier = remainingDamage(facts)',
      "const earlier = phase === 'Succeeded' ? [] : remainingDamage(facts)",
      'rotation-web-damage',
    ],
    [
      'a new revision does not clear the damage',
      DAMAGE,
      '|| isNewRevision(revision, workload.revision)',
      '',
      'nodes-web-damage-updated',
    ],
  ]),
  ...breaking('N18', [
    ['a closed budget is not foreseen', 'batches/blocked-nodes', 'turns.get(name) ??', '', 'nodes-web-blocked'],
    [
      'a node without room goes first',
      'batches/pick-batch',
      'discoverNoRoom(facts, member)',
      'false',
      'rotation-web-huge',
    ],
  ]),
]
