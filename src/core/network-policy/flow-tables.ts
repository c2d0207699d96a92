/**
 * Lets the kernel note the peer and port of dropped packets. The match `hashlimit` keeps a table of the flows that it
 * has seen, and lists it in /proc with the time that each entry has left. Its verdict is not used.
 */
import type { Dropped } from '../../api/node-api.ts'

export interface SeenFlow {
  readonly kind: keyof Dropped
  readonly protocol: string
  readonly from: string
  readonly to: string
  readonly port: number
  /** The seconds since its last packet. */
  readonly age: number
}

export const FLOW_TABLES = '/proc/net/ipt_hashlimit'

const KINDS = ['ingress', 'dns', 'egress'] as const
const PROTOCOLS = ['tcp', 'udp']
const KEEP_SECONDS = 86_400
const MAX_FLOWS = 4_096
const SETTINGS = [
  '--hashlimit-upto 1/sec --hashlimit-mode srcip,dstip,dstport',
  `--hashlimit-htable-size 256 --hashlimit-htable-max ${MAX_FLOWS} --hashlimit-htable-expire ${KEEP_SECONDS * 1000}`,
].join(' ')

/**
 * Returns the rules with a note before each drop. A table outlives a rewrite that keeps its name, so each `generation`
 * has other names. Like the counters, a table then holds only what the present rules have dropped.
 */
export function withFlowTables(rules: readonly string[], generation: number): string[] {
  if (rules.length === 0) return []
  const chainOf = (kind: string): string => `KOBE-FLOWS-${KINDS.indexOf(kind as keyof Dropped)}`
  const notes = KINDS.flatMap((kind) =>
    PROTOCOLS.map(
      (protocol) =>
        `-A ${chainOf(kind)} -p ${protocol} -m hashlimit ${SETTINGS} --hashlimit-name ${kind}-${protocol}-${generation % 1000}`,
    ),
  )
  const noted = rules.flatMap((rule) => {
    const [, match, kind] = /^(.*) -m comment --comment (\w+):\S+ -j DROP$/.exec(rule) ?? []
    return kind === undefined ? rule : [`${match} -j ${chainOf(kind)}`, rule]
  })
  return [...notes, ...noted]
}

/** Reads the flows of one generation from the lines of all tables, each of which begins with its file's name. */
export const flowsIn = (tables: string, generation: number): SeenFlow[] =>
  [...tables.matchAll(/\/(ingress|dns|egress)-(\w+)-(\d+):(\d+) ([\d.]+):\d+->([\d.]+):(\d+) /g)]
    .filter((match) => Number(match[3]) === generation % 1000)
    .map(([, kind, protocol = '', , left, from = '', to = '', port]) => ({
      kind: kind as keyof Dropped,
      protocol: protocol.toUpperCase(),
      from,
      to,
      port: Number(port),
      age: KEEP_SECONDS - Number(left),
    }))
