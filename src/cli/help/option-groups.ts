/**
 * Divides a long list of options into sections for `--help`. An option that does not name its section is in the one
 * whose pattern matches its name. Options without a section come first.
 */

const GROUPS = {
  'Clusters on this machine':
    /^(local|pool-file|no-pool|containers|kubernetes|nodes|ignore-network-policies|(no-)?strict|simulate-nodes|demo)$/,
  'Checks of simulated pods': /^(assume-present|assume-ready|declared-only|fail-on-references)$/,
  'The lease': /^(ttl|name|from|from-file|fresh|metadata|ensure|keepalive|idle-timeout)$/,
  'Which nodes': /^(group|node|zone|label|older-than|if-.*)$/,
  Pace: /^(max-unavailable|max-surge|cordon-all-old|drain-timeout)$/,
  'After a failure': /^(resume|restart-id|keep-on-failure|report-dir|diagnostics)$/,
  'Setting a safety rule aside':
    /^(force|force-drain-after|accept-damage|ignore-locks|discard-volume|allow-.*|skip-.*)$/,
  Waiting: /^(no-wait|timeout|wait-.*|exit-on-freeze|fail-on-left-out)$/,
  'Addresses and TLS': /^(listen|public-url|(no-)?metrics-auth|tls-.*|.*-port)$/,
  Providers: /^(provider|(reboot|cloudstack|webhook|aws|capi)-.*)$/,
}

const MAX_UNGROUPED = 8
const OTHERS = 'Options'

/** The sections that only options which name them belong to. */
const NAMED = ['Checks', 'Room for pods', 'Without anybody watching'] as const

export type Section = keyof typeof GROUPS | (typeof NAMED)[number] | typeof OTHERS

export function groupOptions<Option extends { flags: string; section?: Section }>(
  options: readonly Option[],
): [title: string, options: Option[]][] {
  const titleOf = ({ flags, section }: Option): string => {
    if (options.length <= MAX_UNGROUPED) return OTHERS
    const name = /--(\S+)/.exec(flags)?.[1] ?? ''
    return section ?? Object.entries(GROUPS).find(([, pattern]) => pattern.test(name))?.[0] ?? OTHERS
  }
  return [OTHERS, ...NAMED, ...Object.keys(GROUPS)].map((title) => [
    title,
    options.filter((option) => titleOf(option) === title),
  ])
}
