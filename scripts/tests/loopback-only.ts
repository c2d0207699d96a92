/** Runs tests in a network namespace that has only loopback, for programs that cannot be told which address to listen on. */
import { spawnSync } from 'node:child_process'

/** Put this before a command. */
export const LOOPBACK_ONLY: readonly string[] = [
  'unshare',
  '--net',
  ...(process.getuid?.() === 0 ? [] : ['--map-root-user']),
  ...['sh', '-c', 'PATH="$PATH:/usr/sbin" ip link set lo up && exec "$@"', 'sh'],
]

export function whyNoNetworkNamespace(): string | undefined {
  const [program = '', ...args] = LOOPBACK_ONLY
  if (spawnSync(program, [...args, 'true']).status === 0) return undefined
  return 'it runs in a network namespace, which needs Linux, unshare and ip'
}
