/** Rolling restarts, and providers that refuse, time out or report a wrong state. */
import type { NodesConfig } from './config.ts'

const RESTART = { operation: { restart: {} } } as const
const REBOOT = { ...RESTART, rules: { rebootOnly: true } } as const
const TWO_AT_ONCE = { workers: 3, maxUnavailable: 2, spec: { pace: { canary: 'Off', consecutive: 1 } } } as const
const CRASH = { workers: 2, budget: { crashes: 1 } } as const

export const PROVIDER_WORLDS: readonly NodesConfig[] = [
  { name: 'nodes-restart', ...RESTART, ...CRASH, succeeds: true, cordoned: ['w2'] },
  { name: 'nodes-restart-etcd', ...RESTART, succeeds: true, control: 2, etcd: 3, workers: 0 },
  {
    name: 'nodes-restart-required',
    ...CRASH,
    succeeds: true,
    operation: { restart: { when: 'Required' } },
    restartRequired: ['w2'],
  },
  {
    name: 'nodes-restart-resumed',
    workers: 2,
    operation: { restart: { id: 'kernel' } },
    budget: { cancels: 1, operations: 1 },
  },
  { name: 'nodes-reboot', ...REBOOT, ...TWO_AT_ONCE, succeeds: true, pods: ['w1'], budget: { crashes: 1 } },
  { name: 'nodes-reboot-lagging', ...REBOOT, succeeds: true, workers: 2, budget: { lags: 1, timeouts: 1 } },
  { name: 'nodes-reboot-quorum', ...REBOOT, control: 3, workers: 0, budget: { sickness: 1, deaths: 1 } },
  {
    name: 'nodes-reboot-refused',
    ...REBOOT,
    workers: 2,
    failsWith: 'ProviderRefused',
    budget: { refusals: 1, crashes: 1 },
  },
  { name: 'nodes-stop-refused', ...CRASH, rules: { fails: { StopMachine: 'Refused' } }, failsWith: 'ProviderRefused' },
  { name: 'nodes-stop-times-out', ...CRASH, rules: { fails: { StopMachine: 'Transient' } }, failsWith: 'NodeTimeout' },
  {
    name: 'nodes-change-no-room',
    ...CRASH,
    rules: { fails: { ApplySettings: 'InsufficientCapacity' } },
    failsWith: 'Restored',
  },
  { name: 'nodes-change-times-out', ...CRASH, rules: { fails: { ApplySettings: 'Transient' } }, failsWith: 'Restored' },
  { name: 'nodes-refusals', workers: 2, budget: { refusals: 2, crashes: 1 } },
  { name: 'nodes-timeouts', succeeds: true, workers: 2, budget: { timeouts: 2, crashes: 1 } },
  { name: 'nodes-late-stop', ...TWO_AT_ONCE, blockedForEver: ['w2'], budget: { timeouts: 1, slow: 1 } },
  {
    name: 'nodes-late-stop-crash',
    ...TWO_AT_ONCE,
    blockedForEver: ['w2'],
    budget: { timeouts: 1, slow: 1, crashes: 1 },
  },
  { name: 'nodes-outage', succeeds: true, control: 1, etcd: 3, workers: 2, budget: { outages: 1 } },
  { name: 'nodes-blackout', workers: 2, pods: ['w1'], budget: { blackouts: 1, cancels: 1 } },
  { name: 'nodes-stale-report', succeeds: true, workers: 2, budget: { staleReports: 1 } },
  {
    name: 'nodes-stale-quorum',
    ...RESTART,
    succeeds: true,
    control: 3,
    workers: 0,
    budget: { staleReports: 1 },
    only: ['c1'],
  },
  {
    name: 'nodes-stale-etcd',
    succeeds: true,
    control: 1,
    etcd: 3,
    workers: 0,
    budget: { staleReports: 1 },
    only: ['e3'],
  },
  { name: 'nodes-false-report', workers: 2, upToDate: ['w1'], budget: { falseReports: 1 }, only: ['w1', 'w2'] },
  { name: 'nodes-removed', succeeds: true, workers: 3, budget: { removals: 1, outages: 1 }, only: ['w1'] },
  { name: 'nodes-rival', workers: 2, budget: { rivals: 1, crashes: 1 } },
]
