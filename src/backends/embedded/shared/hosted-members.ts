/** Starts and stops the members inside a shared process. Requests for the same member folder are serialized. */
import { createKeyedQueue } from '../../../base/keyed-queue.ts'
import type { ProcessIdentity } from '../processes/process-identity.ts'
import { type MemberServer, startMemberServer } from '../programs/member-server.ts'
import type { HostedMembers, MemberRequest } from './shared-protocol.ts'

export interface HostedMemberSet {
  start(request: MemberRequest): Promise<void>
  stop(request: MemberRequest): Promise<void>
  list(): HostedMembers
  /** Returns true if no member is running or starting. */
  isEmpty(): boolean
  /** Stops the members whose folder is gone or whose record names another launch. */
  dropSuperseded(): Promise<void>
  close(): Promise<void>
}

interface Hosted {
  readonly launch: string
  readonly server: MemberServer
}

export function createHostedMembers(
  process: ProcessIdentity,
  onError: (error: unknown, context: string) => void,
): HostedMemberSet {
  const queue = createKeyedQueue()
  const members = new Map<string, Hosted>()
  const end = async (folder: string) => {
    const hosted = members.get(folder)
    members.delete(folder)
    await hosted?.server.close()
  }
  return {
    start: ({ folder, launch }) =>
      queue.run(folder, async () => {
        if (members.get(folder)?.launch === launch) return
        await end(folder)
        members.set(folder, { launch, server: await startMemberServer({ folder, launchId: launch, process, onError }) })
      }),
    stop: ({ folder, launch }) =>
      queue.run(folder, async () => {
        if (members.get(folder)?.launch === launch) await end(folder)
      }),
    list: () => ({
      members: [...members].map(([folder, { launch, server }]) => ({ folder, launch, port: server.port })),
    }),
    isEmpty: () => members.size === 0 && queue.busyKeys().length === 0,
    async dropSuperseded() {
      const dropped = [...members].filter(([, { server }]) => !server.isCurrent())
      await Promise.all(dropped.map(([folder]) => queue.run(folder, () => end(folder))))
    },
    async close() {
      await queue.idle()
      await Promise.all([...members.keys()].map(end))
    },
  }
}
