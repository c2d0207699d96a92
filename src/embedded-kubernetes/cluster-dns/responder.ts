/** Turns the bytes of a DNS query into the bytes of its response. */
import packet, { type Answer, type DecodedPacket, type OptAnswer, type Question } from 'dns-packet'
import { answerQuestion } from '../../core/dns/answer.ts'
import { isWithin, type Zone } from '../../core/dns/records.ts'
import type { Log } from '../../kube/log.ts'
import { askUpstream, type HostDns } from './upstream.ts'

/** Answers one DNS message. It resolves to undefined if the message cannot be decoded or is not a query. */
export type Responder = (message: Buffer, transport: 'udp' | 'tcp') => Promise<Buffer | undefined>

interface Reply {
  readonly code: number
  readonly isAuthoritative?: boolean
  readonly answers?: readonly Answer[]
  readonly authorities?: readonly Answer[] | undefined
  readonly additionals?: readonly Answer[] | undefined
}

const CODES = { NOERROR: 0, FORMERR: 1, SERVFAIL: 2, NXDOMAIN: 3, NOTIMP: 4, REFUSED: 5 } as const
const CODE_BITS = 0xf
const OPCODE_BITS = 0x7800
const PLAIN_UDP_BYTES = 512
/** The largest UDP response to an EDNS query. Datagrams of this size are not fragmented on common networks. */
const EDNS_UDP_BYTES = 1232
const TCP_BYTES = 65_535
/** The maximum number of queries that are forwarded at once, because each one needs a socket. */
const MAX_FORWARDED = 256

export function createResponder(zone: Zone, host: HostDns, log: Log): Responder {
  let forwarded = 0
  let isFailing = false

  async function forward(question: Question, aliases: readonly Answer[]): Promise<Reply> {
    if (forwarded >= MAX_FORWARDED) return { code: CODES.REFUSED }
    forwarded += 1
    try {
      const { flags = 0, answers = [], authorities } = await askUpstream(host.resolvers, question)
      isFailing = false
      // Answers that point into the host's cluster domain are hidden. A reverse lookup or a CNAME would otherwise
      // reveal the Services of the host and of other guests.
      if (answers.some((record) => pointsInto(record, host.domain))) return { code: CODES.NXDOMAIN }
      return { code: flags & CODE_BITS, answers: [...aliases, ...answers], authorities }
    } catch (error) {
      if (!isFailing) log.warn({ err: error }, 'cannot forward DNS queries')
      isFailing = true
      return { code: CODES.SERVFAIL }
    } finally {
      forwarded -= 1
    }
  }

  async function askOutside(question: Question, aliases: readonly Answer[]): Promise<Reply> {
    const node = host.nodes?.find(({ name }) => name === question.name)
    return node
      ? { code: CODES.NOERROR, answers: [...aliases, ...addressOf(node, question)] }
      : await forward(question, aliases)
  }

  async function reply({ flags = 0, questions = [] }: DecodedPacket): Promise<Reply> {
    const [question] = questions
    if ((flags & OPCODE_BITS) !== 0) return { code: CODES.NOTIMP }
    if (question === undefined || questions.length > 1) return { code: CODES.FORMERR }
    if (question.class !== 'IN' || /^[AI]XFR$/.test(question.type)) return { code: CODES.REFUSED }
    const { code, forward: name, ...records } = answerQuestion(question, zone, host.domain)
    if (name !== undefined) return await askOutside({ ...question, name }, records.answers)
    return { code: CODES[code], isAuthoritative: true, ...records }
  }

  return async (message, transport) => {
    const query = decoded(message)
    return query?.type === 'query' ? encoded(query, await reply(query), transport) : undefined
  }
}

const addressOf = ({ name, address }: NonNullable<HostDns['nodes']>[number], { type }: Question): Answer[] =>
  type === 'A' ? [{ type, name, ttl: 30, data: address }] : []

const pointsInto = (record: Answer, domain: string): boolean =>
  (record.type === 'PTR' || record.type === 'CNAME') && isWithin(record.data.toLowerCase(), domain)

/**
 * Decodes a message, or returns undefined if it is malformed. A malformed message is not answered, because its sender
 * address may be forged.
 */
function decoded(message: Buffer): DecodedPacket | undefined {
  try {
    return packet.decode(message)
  } catch {
    return undefined
  }
}

function encoded(query: DecodedPacket, reply: Reply, transport: 'udp' | 'tcp'): Buffer {
  const edns = query.additionals?.find((record): record is OptAnswer => record.type === 'OPT')
  const udpBytes = Math.max(PLAIN_UDP_BYTES, Math.min(edns?.udpPayloadSize ?? 0, EDNS_UDP_BYTES))
  const limit = transport === 'tcp' ? TCP_BYTES : udpBytes
  const options = edns === undefined ? [] : [{ ...edns, udpPayloadSize: EDNS_UDP_BYTES, flags: 0, options: [] }]
  const flags =
    ((query.flags ?? 0) & (OPCODE_BITS | packet.RECURSION_DESIRED)) |
    packet.RECURSION_AVAILABLE |
    (reply.isAuthoritative ? packet.AUTHORITATIVE_ANSWER : 0) |
    reply.code
  const bare = { id: query.id, type: 'response' as const, flags, questions: query.questions, additionals: options }
  const needed = { ...bare, answers: [...(reply.answers ?? [])], authorities: [...(reply.authorities ?? [])] }
  const whole = { ...needed, additionals: [...(reply.additionals ?? []), ...options] }
  const fitting = [whole, needed].find((response) => packet.encodingLength(response) <= limit)
  if (fitting !== undefined) return packet.encode(fitting)
  // musl before 1.2.4 does not retry over TCP, so a truncated response carries as many records as fit.
  let room = limit - packet.encodingLength(bare)
  const answers = needed.answers.filter((record) => {
    room -= packet.encodingLength({ answers: [record] }) - packet.encodingLength({})
    return room >= 0
  })
  return packet.encode({ ...bare, flags: flags | packet.TRUNCATED_RESPONSE, answers })
}
