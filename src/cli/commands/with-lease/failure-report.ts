/**
 * Reports on a leased cluster after a job has failed, for `kobe with-lease` and the CI integrations. The cluster is
 * read with the job's own kubeconfig, so the server needs no storage. Nothing here throws, because that would hide the
 * job's own failure.
 */
import { join } from 'node:path'
import { codeOf } from '../../../base/error-code.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { KobeError } from '../../../client/errors.ts'
import { accessOf } from '../../../client/keep-alive.ts'
import { targetOf } from '../../../client/probe-cluster.ts'
import { exchange } from '../../../client/transport.ts'
import type { Guest } from '../../../diagnostics/bundle.ts'
import { collect, LIMITS } from '../../../diagnostics/collect.ts'
import { summarize } from '../../../diagnostics/summary.ts'
import { bundleFiles, plainName, writeBundle } from '../../leases/unpack-diagnostics.ts'
import { UserError } from '../../user-error.ts'

type Say = (line: string) => void
interface Lease {
  readonly id: string
  readonly kubeconfig: string
}

/**
 * Prints a summary of what is wrong in the cluster and, if `dir` is given, writes its objects, Events and logs there.
 * When `stop` aborts, the report is made from what has been read so far. Causes in `told` were printed earlier, and are
 * not printed again.
 */
export async function reportFailure(
  lease: Lease,
  dir: string | undefined,
  say: Say,
  { stop, told = [] }: { readonly stop?: AbortSignal | undefined; readonly told?: Iterable<string> | undefined } = {},
): Promise<void> {
  const logLines = dir === undefined ? undefined : LIMITS.logLines
  const start = new Date()
  const late = new AbortController()
  const timer = setTimeout(() => late.abort(), LIMITS.totalMs)
  const deadline = AbortSignal.any([late.signal, ...(stop ? [stop] : [])])
  try {
    const collected = await collect(guestOf(lease, deadline), { maxBytes: LIMITS.maxBytes, logLines, deadline })
    const { omitted } = collected
    const unread = omitted.slice(0, 2).map((what) => `not read: ${what}`)
    for (const line of [...summarize(collected, [...told]), ...unread]) say(line)
    if (dir === undefined) return
    const folder = join(dir, plainName(lease.id))
    const summary = [...summarize(collected), ...unread]
    const head = { lease_id: lease.id, captured_at: start.toISOString(), complete: omitted.length === 0, summary }
    writeBundle(folder, bundleFiles({ ...head, ...collected }), true)
    say(`the cluster's objects, Events and logs are in ${folder}`)
  } catch (error) {
    say(`no report on ${lease.id} was made: ${withCause(error)}`)
  } finally {
    clearTimeout(timer)
  }
}

/** Waits for the request to keep a failed job's cluster, and prints the outcome. Returns true if the cluster is kept. */
export async function reportKeeping(id: string, expiry: Promise<string>, say: Say): Promise<boolean> {
  try {
    say(`${id} is kept until ${await expiry}; open it with \`kobe wait lease ${id} --kubeconfig kept.yaml\``)
    return true
  } catch (error) {
    say(`${id} could not be kept: ${withCause(error)}`)
    return false
  }
}

const withCause = (error: unknown): string =>
  (error instanceof KobeError || error instanceof UserError) && error.why
    ? `${error.message} (${error.why})`
    : errorMessage(error)

function guestOf(lease: Lease, signal: AbortSignal): Guest {
  const limits = { signal, timeoutMs: LIMITS.requestMs, maxResponseBytes: 4 << 20 }
  const target = targetOf(accessOf(lease))
  return async (path) => {
    try {
      const { status, body } = await exchange(target, { method: 'GET', path, ...limits })
      return status === 200 ? { body } : { failure: `status ${status}` }
    } catch (error) {
      if (!(error instanceof KobeError)) throw error
      return { failure: codeOf(error.cause) === 'EMSGSIZE' ? 'TooLarge' : 'Unreachable' }
    }
  }
}
