/**
 * Checks that an `ansible-playbook` command reaches its node. Ansible skips a play that matches no host and exits with
 * 0, so a run would otherwise drain every node and patch none.
 */

import type { CommandValues } from '../command/targets.ts'
import { hasPlaceholder } from '../command/targets.ts'

/**
 * Returns the `--limit` of an `ansible-playbook` command if that limit contains `{node}` or `{address}`. Of several
 * limits, Ansible uses the last.
 */
export function playbookLimit([program = '', ...args]: readonly string[]): string | undefined {
  if (!/(^|[/\\])ansible-playbook(-[\d.]+)?$/.test(program)) return undefined
  const limit = args
    .flatMap(
      (word, index) =>
        (['-l', '--limit'].includes(word) ? args[index + 1] : /^(?:--limit=|-l=?)(.+)/.exec(word)?.[1]) ?? [],
    )
    .at(-1)
  return limit !== undefined && hasPlaceholder(limit) ? limit : undefined
}

/**
 * Returns true if a play of the playbook would run on the node. `lines` are the output of `--list-hosts`, which puts a
 * line such as `hosts (2):` above the hosts of each play.
 */
export function reachesNode(limit: string, { node, address }: CommandValues, lines: readonly string[]): boolean {
  const hosts = lines.flatMap((line, index) => {
    const count = Number(/^\s+hosts \((\d+)\):$/.exec(line)?.[1] ?? 0)
    return lines.slice(index + 1, index + 1 + count).map((host) => host.trim())
  })
  // A limit such as `{node},localhost` also admits hosts that are not the node.
  const admitsOthers = limit.split(/[,:]/).some((pattern) => /^[^!&]/.test(pattern) && !hasPlaceholder(pattern))
  return hosts.some((host) => !admitsOthers || host.includes(node) || host === address)
}
