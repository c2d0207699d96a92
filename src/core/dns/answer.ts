/** Answers a DNS question from the guest cluster's zone, or says which name must be forwarded to the host's resolver. */
import { type DnsRecord, isWithin, recordsOf, soaOf, type Zone } from './records.ts'

export interface Answer {
  readonly code: 'NOERROR' | 'NXDOMAIN' | 'SERVFAIL'
  readonly answers: readonly DnsRecord[]
  readonly authorities?: readonly DnsRecord[]
  readonly additionals?: readonly DnsRecord[]
  /** The name to ask the host's resolver for. The resolver's records are appended to `answers`, and its code replaces `code`. */
  readonly forward?: string
}

/** The maximum number of CNAMEs to follow, because ExternalName Services can refer to each other in a loop. */
const MAX_ALIASES = 8
const MAX_GLUED_TARGETS = 16

/**
 * Answers a question from the zone, following CNAMEs. A name outside the zone is returned as `forward`.
 * @param hostDomain the host's cluster domain. Its names get NXDOMAIN, because a guest must not resolve them.
 */
export function answerQuestion(
  question: { readonly name: string; readonly type: string },
  zone: Zone,
  hostDomain: string,
): Answer {
  const aliases: DnsRecord[] = []
  let { name } = question
  while (aliases.length <= MAX_ALIASES) {
    const lower = name.toLowerCase()
    // The records repeat the name in the case in which it was asked, because some resolvers check that.
    const records = recordsOf(lower, zone)?.map((record) => ({ ...record, name }))
    if (records === undefined) {
      return isWithin(lower, zone.domain) || isWithin(lower, hostDomain)
        ? { code: 'NXDOMAIN', answers: aliases, authorities: [soaOf(zone)] }
        : { code: 'NOERROR', answers: aliases, forward: name }
    }
    const [first] = records
    if (first?.type !== 'CNAME' || question.type === 'CNAME') return found(aliases, records, question.type, zone)
    aliases.push(first)
    name = first.data
  }
  return { code: 'SERVFAIL', answers: [] }
}

function found(aliases: readonly DnsRecord[], records: readonly DnsRecord[], type: string, zone: Zone): Answer {
  const asked = records.filter((record) => record.type === type || type === 'ANY')
  if (asked.length === 0) return { code: 'NOERROR', answers: aliases, authorities: [soaOf(zone)] }
  const targets = new Set(asked.flatMap((record) => (record.type === 'SRV' ? [record.data.target] : [])))
  // Addresses are added for only the first SRV targets, because each costs a pass over the endpoints. A client asks
  // separately for the others.
  const additionals = [...targets]
    .slice(0, MAX_GLUED_TARGETS)
    .flatMap((target) => recordsOf(target, zone) ?? [])
    .filter((record) => record.type === 'A' || record.type === 'AAAA')
  return { code: 'NOERROR', answers: [...aliases, ...asked], additionals }
}
