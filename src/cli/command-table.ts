/** All top-level commands. A new command must also be added to a group in `help/command-groups.ts` to appear in `kobe --help`. */
import type { CommandEntry } from './define-command.ts'

export const COMMANDS: readonly CommandEntry[] = [
  {
    name: 'demo',
    summary: 'Watch Kobe roll a leased pool and simulated nodes',
    load: async () => (await import('./commands/demo/command.ts')).demoCommand,
  },
  {
    name: 'up',
    summary: 'Run Kobe on this machine, with a first pool',
    load: async () => (await import('./commands/up/command.ts')).upCommand,
  },
  {
    name: 'down',
    summary: 'Stop Kobe on this machine',
    load: async () => (await import('./commands/down/command.ts')).downCommand,
  },
  {
    name: 'backup',
    summary: 'Write the state of `kobe up` to an archive',
    load: async () => (await import('./commands/backup/command.ts')).backupCommand,
  },
  {
    name: 'open',
    summary: 'Print a link to the web page',
    load: async () => (await import('./commands/open/command.ts')).openCommand,
  },
  {
    name: 'status',
    summary: 'Show the endpoint, the pools and your leases',
    load: async () => (await import('./commands/status/command.ts')).statusCommand,
  },
  {
    name: 'doctor',
    summary: 'Check the installation, and say what to do about each problem',
    load: async () => (await import('./commands/doctor/command.ts')).doctorCommand,
  },
  {
    name: 'pools',
    summary: 'List the pools available to you',
    load: async () => (await import('./commands/pools/command.ts')).poolsCommand,
  },
  {
    name: 'pool',
    summary: "Preview, follow, pause and undo a pool's upgrade",
    load: async () => (await import('./commands/pool/command.ts')).poolCommand,
  },
  {
    name: 'lease',
    summary: 'Lease a cluster and write its kubeconfig',
    load: async () => (await import('./commands/lease/command.ts')).leaseCommand,
  },
  {
    name: 'with-lease',
    summary: 'Run a command with a leased cluster, then release it',
    load: async () => (await import('./commands/with-lease/command.ts')).withLeaseCommand,
  },
  {
    name: 'envtest',
    summary: "Run an operator's envtest suite on Kobe's API server",
    load: async () => (await import('./commands/envtest/command.ts')).envtestCommand,
  },
  {
    name: 'list',
    summary: 'List your leases',
    load: async () => (await import('./commands/list/command.ts')).listCommand,
  },
  {
    name: 'wait',
    summary: 'Wait for a lease or a pool',
    load: async () => (await import('./commands/wait/command.ts')).waitCommand,
  },
  {
    name: 'load',
    summary: 'Put container images on the nodes of a leased cluster',
    load: async () => (await import('./commands/load/command.ts')).loadCommand,
  },
  {
    name: 'save',
    summary: 'Write a leased cluster to a file',
    load: async () => (await import('./commands/save/command.ts')).saveCommand,
  },
  {
    name: 'extend',
    summary: 'Extend a lease',
    load: async () => (await import('./commands/extend/command.ts')).extendCommand,
  },
  {
    name: 'release',
    summary: 'Release a leased cluster',
    load: async () => (await import('./commands/release/command.ts')).releaseCommand,
  },
  {
    name: 'replace-token',
    summary: "Replace the token of a lease's kubeconfig, and keep the cluster",
    load: async () => (await import('./commands/replace-token/command.ts')).replaceTokenCommand,
  },
  {
    name: 'receipt',
    summary: 'Show or acknowledge the proof that a cluster is gone',
    load: async () => (await import('./commands/receipt/command.ts')).receiptCommand,
  },
  {
    name: 'quarantine',
    summary: 'List, retry or release members whose cleanup is not proven',
    load: async () => (await import('./commands/quarantine/command.ts')).quarantineCommand,
  },
  {
    name: 'purge',
    summary: 'Release all your leases, or those of an identity or team',
    load: async () => (await import('./commands/purge/command.ts')).purgeCommand,
  },
  {
    name: 'explain',
    summary: 'Explain the state of a pool or a lease',
    load: async () => (await import('./commands/explain/command.ts')).explainCommand,
  },
  {
    name: 'plan',
    summary: "Show the operator's next steps for a pool or a lease",
    load: async () => (await import('./commands/plan/command.ts')).planCommand,
  },
  {
    name: 'diagnostics',
    summary: 'Show or download the diagnostics of an ended lease',
    load: async () => (await import('./commands/diagnostics/command.ts')).diagnosticsCommand,
  },
  {
    name: 'cluster',
    summary: 'Register, inspect, start, stop and destroy managed clusters',
    load: async () => (await import('./commands/cluster/command.ts')).clusterCommand,
  },
  {
    name: 'node',
    summary: 'Check, patch, restart or replace the nodes of a cluster',
    load: async () => (await import('./commands/node/command.ts')).nodeCommand,
  },
  {
    name: 'login',
    summary: 'Log in with OIDC or an SSH key',
    load: async () => (await import('./commands/login/command.ts')).loginCommand,
  },
  {
    name: 'logout',
    summary: 'Remove your login',
    load: async () => (await import('./commands/login/command.ts')).logoutCommand,
  },
  {
    name: 'config',
    summary: 'Manage named endpoints (targets)',
    load: async () => (await import('./commands/config/command.ts')).configCommand,
  },
  {
    name: 'operator',
    summary: 'Run the operator against an existing host cluster',
    load: async () => (await import('./commands/operator/command.ts')).operatorCommand,
  },
  {
    name: 'sync',
    hidden: true,
    summary: "Run the syncer of a vkobe member, inside the member's pod",
    load: async () => (await import('./commands/sync/command.ts')).syncCommand,
  },
  {
    name: 'completion',
    summary: 'Print a completion script for a shell',
    load: async () => (await import('./commands/completion/command.ts')).completionCommand,
  },
  {
    name: 'version',
    summary: 'Print the client and server versions',
    load: async () => (await import('./commands/version/command.ts')).versionCommand,
  },
]
