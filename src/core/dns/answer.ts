/** Answers a question from the guest's zone, and says what is left for the host's resolver. */
import { type DnsRecord, isWithin, recordsOf, soaOf, type Zone } from './records.ts'

export interface Answer {
  readonly code: 'NOERROR' | 'NXDOMAIN' | 'SERVFAIL'
  readonly answers: readonly DnsRecord[]
  readonly authorities?: readonly DnsRecord[]
  readonly additionals?: readonly DnsRecord[]
  /** The name to ask the host's resolver for. Its records follow `answers`, and its code replaces `code`. */
  readonly forward?: string
}

/** ExternalName Services can name each other in a circle. */
const MAX_ALIASES = 8
const MAX_GLUED_TARGETS = 16

/** @param hostDomain the host's cluster domain, whose names no guest may resolve */
export function answerQuestion(
  question: { readonly name: string; readonly type: string },
  zone: Zone,
  hostDomain: string,
): Answer {
  const aliases: DnsRecord[] = []
  let { name } = question
  while (aliases.length <= MAX_ALIASES) {
    const lower = name.toLowerCase()
    // Some resolvers compare the case of the name in the answer with what they sent.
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
  // Each target costs a pass over the endpoints, and a client asks for what is missing.
  const additionals = [...targets]
    .slice(0, MAX_GLUED_TARGETS)
    .flatMap((target) => recordsOf(target, zone) ?? [])
    .filter((record) => record.type === 'A' || record.type === 'AAAA')
  return { code: 'NOERROR', answers: [...aliases, ...asked], additionals }
}
