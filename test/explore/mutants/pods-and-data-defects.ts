/** Defects to plant in the rules for pods, data, neighbours and repair. */
import type { PlantedDefect } from './planted-defect.ts'

type Row = readonly [name: string, file: string, find: string, replace: string, world: string]

export const breaking = (breaks: string, rows: readonly Row[]): PlantedDefect[] =>
  rows.map(([name, file, find, replace, world]) => ({
    name,
    breaks,
    file: `src/core/nodes/${file}.ts`,
    find,
    replace,
    worlds: [world],
  }))

export const PODS_AND_DATA_DEFECTS: readonly PlantedDefect[] = [
  ...breaking('N9', [
    ['pods are evicted without a place', 'batches/preflight', '    roomProblem(facts, going),\n', '', 'nodes-huge'],
    [
      'a replacement that has joined is not looked at',
      'limits/room',
      'if (!letsPodsWait(facts)) return {}',
      'if (batch?.surge) return { coming: nodesOf(going).map((node) => ({ ...restartedNode(node), metadata: { name: "new" } })) }',
      'rotation-small',
    ],
    ['a pod may not wait for its own node', 'limits/room', 'going.flatMap(restarted)', '[]', 'nodes-pinned'],
    [
      'a pod may wait for a node that stays cordoned',
      'limits/room',
      "member.node?.cordon === 'foreign'",
      'false',
      'nodes-pinned-cordoned',
    ],
  ]),
  ...breaking('N10', [
    [
      'the next batch does not wait for evicted pods',
      'batches/preflight',
      '? podsProblem(facts, going) :',
      '? undefined :',
      'rotation-unknown',
    ],
    [
      'the next batch does not wait for evicted pods that crash',
      'availability/recovery',
      'failingProblem(facts) ??',
      '',
      'nodes-crashing',
    ],
    [
      'the end does not wait for evicted pods that crash',
      'run/plan-next',
      'strandedProblem(facts) ??',
      'pendingProblem(facts) ??',
      'nodes-crashing-last',
    ],
    [
      'a crash loop counts only during its back-off',
      'availability/pod-health',
      'return exit &&',
      'return undefined &&',
      'nodes-crashing',
    ],
    [
      'the end does not wait for evicted pods',
      'run/plan-next',
      'if (pending.length > 0)',
      'if (false)',
      'nodes-unknown-last',
    ],
    [
      'controllers are not stored before the eviction',
      'cluster/plan-node-operation',
      '  withRecords,\n',
      '',
      'nodes-unknown',
    ],
    [
      'a displaced pod pauses its own batch',
      'batches/signals',
      ' || mayBeOwnDoing(facts, check.type)',
      '',
      'nodes-pinned',
    ],
    [
      "a pod behind somebody else's cordon holds the next batch",
      'availability/pod-state',
      'uncordoned.size > 0 ?',
      'false ?',
      'nodes-pinned-cordoned-allowed',
    ],
  ]),
  ...breaking('N11', [
    [
      'local volumes are not looked for',
      'limits/local-data',
      'onlyCopiesOn(scheduling, name, names) ?? []',
      '[]',
      'rotation-bound',
    ],
    [
      'a node that was kept for its data is a plain success',
      'run/plan-next',
      'if (kept !== undefined)',
      'if (false)',
      'rotation-volume',
    ],
    [
      'the data of a dead node does not count',
      'limits/local-data',
      ": machine.state !== 'Terminating'",
      ': node?.ready === true',
      'rotation-dead-data',
    ],
  ]),
  ...breaking('N12', [
    [
      'a replacement with a start-up taint is in service',
      'state/ledger',
      '(member.node && takesNoPods(view, member, member.node))',
      'undefined',
      'rotation-tainted-0',
    ],
    [
      'a node stays in the load balancers',
      'neighbours/guards',
      "guards?.[guard] === 'none'",
      "guard === 'scaleDown' && guards?.[guard] === 'none'",
      'nodes-volume',
    ],
    ['guards outlive the operation', 'neighbours/guards', "node.guards?.[guard] === 'ours'", 'false', 'nodes-volume'],
  ]),
  ...breaking('N13', [
    [
      'a repair waits for the checks that the damage fails',
      'batches/preflight',
      'repairs ? CONTROL_PLANE_CHECKS : CHECKS',
      'CHECKS',
      'rotation-dead',
    ],
    ['no node is ever dead', 'limits/repair', 'if (node?.ready !== false ||', 'if (true ||', 'nodes-dead-two'],
    [
      'all dead nodes go at once',
      'batches/pick-batch',
      'if (affordable.length >= size)',
      'if (false)',
      'rotation-dead',
    ],
    [
      'a stopped worker waits for the control nodes',
      'batches/stages',
      'if (downGoFirst && ',
      'if (false && ',
      'nodes-stopped-first',
    ],
  ]),
]
