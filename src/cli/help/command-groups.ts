/** Groups the commands by task. Each group is listed under its task in `kobe --help`, and is a page of the command reference. */

export interface CommandGroup {
  readonly task: string
  readonly title: string
  readonly file: string
  readonly names: readonly string[]
}

export const COMMAND_GROUPS: readonly CommandGroup[] = [
  { task: 'Change nodes', title: 'Node commands', file: 'node.md', names: ['node'] },
  { task: 'Change nodes', title: 'Cluster commands', file: 'cluster.md', names: ['cluster'] },
  {
    task: 'Run Kobe',
    title: 'Server commands',
    file: 'server.md',
    names: ['demo', 'up', 'down', 'open', 'doctor', 'backup', 'operator', 'sync'],
  },
  {
    task: 'Use a cluster',
    title: 'Lease commands',
    file: 'lease.md',
    names: [
      'with-lease',
      'lease',
      'list',
      'extend',
      'release',
      'purge',
      'replace-token',
      'wait',
      'load',
      'save',
      'diagnostics',
      'receipt',
      'envtest',
    ],
  },
  {
    task: 'Manage pools',
    title: 'Pool commands',
    file: 'pool.md',
    names: ['status', 'pools', 'pool', 'explain', 'plan', 'quarantine'],
  },
  {
    task: 'Set up this client',
    title: 'Client commands',
    file: 'client.md',
    names: ['login', 'logout', 'config', 'completion', 'version'],
  },
]

export function groupOfCommand(name: string): CommandGroup {
  const group = COMMAND_GROUPS.find(({ names }) => names.includes(name))
  if (group === undefined) throw new Error(`the command ${name} is in none of COMMAND_GROUPS`)
  return group
}
