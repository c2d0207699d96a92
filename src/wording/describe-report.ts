/** Describes the timeline of a node operation, for both the Markdown report and the web page. */
import { elapsed } from '../base/short-duration.ts'
import type { Answer } from '../client/operations.ts'

export type OperationReport = Answer<'getOperationReport'>

export interface Span {
  readonly startMs: number
  readonly durationMs: number
}

export const spanLength = ({ durationMs }: Pick<Span, 'durationMs'>): string =>
  durationMs < 1_000 ? 'under 1s' : elapsed(durationMs)

export const requesterOf = ({ operation }: OperationReport): string =>
  operation.requestedBy ?? 'a client of the Kubernetes API'

/**
 * Returns a sentence that names the checks by which the operation was judged a success. Returns undefined if the
 * operation did not succeed or took no node down.
 */
export function describeBasis({ result }: Pick<OperationReport['operation'], 'result'>): string | undefined {
  const checks = result?.judgedBy
  if (checks === undefined) return undefined
  return `Judged by readiness ${checks.length === 0 ? 'alone' : `and ${checks.join(', ')}`}`
}

/**
 * Returns the times at which the whole operation or one node's step was delayed, in order of their start. Delays under
 * a second are left out, unless they are failures, skips or freezes.
 */
export function waitsOf({ holds, nodes }: OperationReport): (Span & { node?: string; what: string; reason: string })[] {
  const steps = nodes.flatMap(({ name, steps: own }) =>
    own.flatMap(({ step, reason, ...span }) =>
      reason === undefined ? [] : { ...span, node: name, what: step, reason },
    ),
  )
  return [...holds.map(({ kind, cause, ...span }) => ({ ...span, what: kind, reason: cause })), ...steps]
    .filter(({ what, durationMs }) => durationMs >= 1_000 || ['Failed', 'Skipped', 'Frozen'].includes(what))
    .sort((a, b) => a.startMs - b.startMs)
}

/** Returns the times in which a workload was down. One that still is lasts until the report was made. */
export function gapsOf(report: OperationReport): (Span & { name: string; details: string })[] {
  const { operation, from, durationMs, openUntilMs = durationMs } = report
  return (operation.gaps?.items ?? [])
    .map(({ name, loses, since, seconds, ongoing, nodes, foreseen }) => {
      const startMs = Math.max(0, Date.parse(since) - Date.parse(from))
      const details = [
        { EveryPod: 'no Ready pod', Majority: 'no majority', LoadBalancer: 'no pod in its load balancer' }[loses],
        nodes.length > 0 && `during ${nodes.join(', ')}`,
        foreseen !== undefined && (foreseen ? 'foreseen' : 'not foreseen'),
        ongoing && 'not over',
      ]
      return {
        name,
        startMs,
        durationMs: seconds === undefined ? openUntilMs - startMs : seconds * 1000,
        details: details.filter(Boolean).join('; '),
      }
    })
    .sort((a, b) => a.startMs - b.startMs)
}
