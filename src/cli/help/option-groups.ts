/**
 * Divides a long list of options into sections for `--help`. An option is in the same section in every command, and
 * options without a section come first.
 */

import type { OptionDefinition } from '../define-command.ts'

const GROUPS: Readonly<Record<string, RegExp>> = {
  'Clusters on this machine': /^(local|pool-file|no-pool|containers|kubernetes|nodes|strict|simulate-nodes|demo)$/,
  'Checks of simulated pods': /^(assume-present|assume-ready|declared-only|fail-on-references)$/,
  'The lease': /^(ttl|name|from|from-file|fresh|metadata|ensure|keepalive|idle-timeout)$/,
  'Which nodes': /^(group|node|zone|label|older-than|skip|only-if|if-.*)$/,
  Pace: /^(max-unavailable|max-surge|cordon-all-old|settle-.*|soak|until|load-balancer-delay|(ask|command|node|drain)-timeout)$/,
  'After a failure':
    /^(resume|max-failed|retry|assume-done|abort|restart-id|no-reboots|no-recreates|keep-on-failure|report-dir|diagnostics)$/,
  'Setting a safety rule aside':
    /^(force|force-drain-after|accept-damage|ignore-locks|discard-volume|allow-.*|skip-.*)$/,
  Waiting: /^(no-wait|timeout|wait-.*|exit-on-freeze|fail-on-left-out)$/,
  'Addresses and TLS': /^(listen|public-url|metrics-auth|tls-.*|.*-port)$/,
  Providers: /^(provider|(reboot|cloudstack|webhook|aws|capi)-.*)$/,
}

const MAX_UNGROUPED = 8
const OTHERS = 'Options'

export function groupOptions(options: readonly OptionDefinition[]): [title: string, options: OptionDefinition[]][] {
  const titleOf = ({ flags }: OptionDefinition): string => {
    const name = /--(\S+)/.exec(flags)?.[1] ?? ''
    return (options.length > MAX_UNGROUPED && Object.keys(GROUPS).find((title) => GROUPS[title]?.test(name))) || OTHERS
  }
  return [OTHERS, ...Object.keys(GROUPS)].map((title) => [title, options.filter((option) => titleOf(option) === title)])
}
