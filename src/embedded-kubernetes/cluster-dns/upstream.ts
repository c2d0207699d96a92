/** Forwards the DNS questions that are outside the guest's zone to the host's resolvers. */
import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { on, once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect, isIPv6 } from 'node:net'
import packet, { type DecodedPacket, type Question } from 'dns-packet'
import { framed, messagesOf } from './framing.ts'

export interface Resolver {
  readonly address: string
  readonly port: number
}

export interface HostDns {
  readonly resolvers: readonly Resolver[]
  /** The host's cluster domain. */
  readonly domain: string
  /** The names and addresses of nodes that the resolvers do not know. Queries for them are answered locally. */
  readonly nodes?: readonly Readonly<Record<'name' | 'address', string>>[]
}

/** The timeout for one resolver. It is shorter than the five seconds after which a client with glibc or musl gives up. */
const TIMEOUT_MS = 2000

export const readHostDns = (): HostDns => parseResolvConf(readFileSync('/etc/resolv.conf', 'utf8'))

/** @internal Reads the resolvers and the cluster domain from the resolv.conf that the kubelet writes for a pod. */
export function parseResolvConf(text: string): HostDns {
  const lines = text.split('\n').map((line) => line.trim().split(/\s+/))
  const valuesOf = (keyword: string): string[] => lines.flatMap(([first, ...rest]) => (first === keyword ? rest : []))
  const services = valuesOf('search').find((domain) => domain.startsWith('svc.'))
  return {
    resolvers: valuesOf('nameserver').map((address) => ({ address, port: 53 })),
    domain: services?.slice('svc.'.length).replace(/\.$/, '') ?? 'cluster.local',
  }
}

/**
 * Asks the resolvers in order, and returns the first answer.
 * @throws AggregateError if no resolver answers.
 */
export async function askUpstream(resolvers: readonly Resolver[], question: Question): Promise<DecodedPacket> {
  const id = randomInt(2 ** 16)
  const query = packet.encode({ id, type: 'query', flags: packet.RECURSION_DESIRED, questions: [question] })
  const errors: unknown[] = []
  for (const resolver of resolvers) {
    try {
      const answer = await overUdp(resolver, query)
      return answer.flag_tc ? await overTcp(resolver, query) : answer
    } catch (error) {
      errors.push(error)
    }
  }
  throw new AggregateError(errors, 'no resolver of the host answered')
}

/** Sends a query over UDP. Each query has a socket of its own, because a random source port makes an answer hard to forge. */
async function overUdp({ address, port }: Resolver, query: Buffer): Promise<DecodedPacket> {
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  const socket = createSocket(isIPv6(address) ? 'udp6' : 'udp4')
  try {
    socket.connect(port, address)
    await once(socket, 'connect', { signal })
    socket.send(query)
    for await (const [message] of on(socket, 'message', { signal })) {
      if (query.subarray(0, 2).equals(message.subarray(0, 2))) return packet.decode(message)
    }
    throw new Error('the socket was closed')
  } finally {
    socket.close()
  }
}

async function overTcp({ address, port }: Resolver, query: Buffer): Promise<DecodedPacket> {
  const socket = connect({ host: address, port, signal: AbortSignal.timeout(TIMEOUT_MS) })
  try {
    socket.write(framed(query))
    for await (const message of messagesOf(socket)) return packet.decode(message)
    throw new Error('the resolver closed the connection')
  } finally {
    socket.destroy()
  }
}
