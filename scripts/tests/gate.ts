/** Which files `npm test` and the gate always run. `selection.ts` adds those that a change calls for, and `.ci/run --all` runs the rest. */

const SAFEGUARD_TABLES = ['safeguards', 'safeguards-wide'].flatMap((table) =>
  ['maintain', 'retire', 'rollout', 'rotate'].map((command) => `${table}/${command}`),
)

/** The costliest integration files. `npm test` leaves them to the gate. */
export const LEFT_TO_THE_GATE: readonly string[] = [
  'api-server/operator',
  'backends/k3s',
  'backends/pod-checks',
  'backends/vkobe-hosts',
  'conformance',
  'control-plane/cel-against-real',
  'control-plane/content',
  'control-plane/large-requests',
  'control-plane/list-watch',
  'controllers/causes',
  'controllers/drift',
  'controllers/economy',
  'controllers/health',
  'controllers/kstatus',
  'controllers/leases',
  'controllers/pool',
  'controllers/revisions',
  'controllers/verified',
  'explore/pool-sequences',
  'explore/samples',
  'http/connect',
  'http/server',
  'http/shutdown',
  'http/tunnel',
  'http/use',
  'nodes/after-a-stop',
  'nodes/bad-change',
  'nodes/blame',
  'nodes/borrowed-pod',
  'nodes/cloudstack-api',
  'nodes/endings',
  'nodes/findings',
  'nodes/gate',
  'nodes/health-status',
  'nodes/insight',
  'nodes/kept-scenarios',
  'nodes/left-out',
  'nodes/live-clusters',
  'nodes/make-room',
  'nodes/nights',
  'nodes/retire',
  'nodes/retire-replace',
  'nodes/results',
  'nodes/safeguard-samples',
  ...SAFEGUARD_TABLES.map((name) => `nodes/${name}`),
  'nodes/shared-clusters',
  'nodes/signals',
  'nodes/window',
  'providers/cloudstack/contract',
  'syncer/features',
  'syncer/guest-server',
  'syncer/workloads',
  'workload-controllers',
].map((name) => `test/integration/${name}.test.ts`)

/** Those of them that the gate runs only if a change calls for them. */
export const RUN_WHEN_CALLED_FOR: readonly string[] = [
  'borrowed-pod',
  'endings',
  'kept-scenarios',
  'left-out',
  ...SAFEGUARD_TABLES,
].map((name) => `test/integration/nodes/${name}.test.ts`)

const SLOW_FILES_BY_PURPOSE: Readonly<Record<string, readonly string[]>> = {
  'no request, write or volume is lost': [
    'cluster/nodes/availability',
    'e2e/cli/maintain-guards',
    'e2e/leases/bursts',
    'e2e/nodes/availability',
    'e2e/nodes/availability-unattended',
    'e2e/nodes/local-data',
    'e2e/pools/under-traffic',
    'e2e/up/damaged-storage',
    'e2e/up/full-disk',
    'e2e/up/restart',
  ],
  'released versions keep working': [
    'e2e/upgrading/commands',
    'e2e/upgrading/fallback',
    'e2e/upgrading/guides',
    'e2e/upgrading/pin-and-pause',
    'e2e/upgrading/previous-release',
    'e2e/upgrading/replaced-package',
    'e2e/upgrading/running-operation',
  ],
  'callers have only their own rights': ['e2e/access/authority', 'e2e/access/security', 'e2e/nodes/access'],
  'a job gets its cluster': ['e2e/cli/local', 'e2e/leases/first-lease', 'e2e/leases/proxy'],
}

/** The files of the slow tiers that the gate runs for every change. `budget.ts` limits their time. */
export const SLOW_GATE_FILES: readonly string[] = Object.values(SLOW_FILES_BY_PURPOSE)
  .flat()
  .map((name) => `test/${name}.test.ts`)
