/** The rules of a node rotator (L) and its roadmap (R), each with the file whose test names begin with its number. */

const REPLACE = 'src/core/nodes/replace/replace.test.ts'
const TRIGGERS = 'src/core/nodes/rotation/plan-rotation.test.ts'
const POLICY = 'src/core/nodes/rotation/plan-policy.test.ts'
const EXPLORED = 'test/proofs/explore/rotation.test.ts'

export const ROTATOR_RULES = [
  ['L1', 'images are immutable; the group launches the new machines', REPLACE],
  ['L2', 'it runs unattended, and a person can always override it', POLICY],
  ['L3', 'there are two states, Freeze and Rotate', TRIGGERS],
  ['L4', 'triggers are ConfigMaps', TRIGGERS],
  ['L5', 'a trigger names its cluster', TRIGGERS],
  ['L6', 'a new target supersedes the running rotation', TRIGGERS],
  ['L7', 'a label shows the progress of each node', REPLACE],
  ['L8', 'health is checked around every node; no data is unhealthy', REPLACE],
  ['L9', 'evicted pods are kept off old nodes', REPLACE],
  ['L10', 'a rollback is a rotation to the former image', EXPLORED],
  ['L11', "the operator's own node goes last", REPLACE],
  ['L12', 'control nodes and etcd go one at a time, with quorum', EXPLORED],
  ['L13', 'a hard failure freezes; deleting the freeze resumes', EXPLORED],
  ['L14', 'lost quorum, lost capacity and a failing API halt it', REPLACE],
  ['L15', 'health checks and the selection of nodes are configurable', REPLACE],
  ['L16', 'progress is visible', REPLACE],
  ['R1', 'long jobs are waited for', REPLACE],
  ['R2', 'stateful pods move one at a time', 'src/core/drain/successors.test.ts'],
  ['R3', 'the target is stated once', POLICY],
  ['R4', 'clusters go in waves', POLICY],
  ['R5', 'disruption budgets always hold', 'test/e2e/nodes/rotation/triggers.test.ts'],
  ['R6', 'health checks are plug-ins', 'src/controllers/cluster/health/plug-ins.test.ts'],
  ['R7', 'the order follows service tiers', REPLACE],
] as const
