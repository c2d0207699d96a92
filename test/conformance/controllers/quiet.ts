/** Controllers are at rest when nothing in the whole cluster is written. On a busy machine, one namespace may only be waiting its turn. */
import { setTimeout } from 'node:timers/promises'
import { NODES } from '../../../src/api/builtin/node.ts'
import type { KubeClient } from '../../../src/kube/client/client.ts'

export type Quiet = () => Promise<void>

const PATIENCE_MS = 300_000

export function quietFor(client: KubeClient, ms: number): Quiet {
  // The version of any list is that of the whole store.
  const version = async () => (await client.list(NODES, { limit: 1 })).resourceVersion
  let shared: Promise<boolean> | undefined
  async function listen(): Promise<boolean> {
    const before = await version()
    await setTimeout(ms)
    const after = await version()
    shared = undefined
    return before === after
  }
  return async () => {
    // That one may have ended before the caller's last write.
    await shared
    for (const deadline = Date.now() + PATIENCE_MS; Date.now() < deadline;) {
      shared ??= listen()
      if (await shared) return
    }
    throw new Error('The controllers keep writing.')
  }
}
