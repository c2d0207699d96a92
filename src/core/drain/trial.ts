/**
 * Picks the pods for dry-run evictions and turns the responses into findings. A dry run is checked by
 * PodDisruptionBudgets and admission webhooks, but evicts nothing.
 */

import { plural } from '../../base/plural.ts'
import { someOf } from '../../base/some-of.ts'
import type { Answer, EvictionAnswer } from './model.ts'
import type { PodRef } from './pod.ts'
import { podName, refOfPod } from './pod.ts'
import type { Finding, FindingKind, NodePreview } from './preview.ts'
import { workloadOf } from './returning-pods.ts'

/** The maximum number of dry-run evictions in one preview. */
const MAX_TRIALS = 50

/** The responses to the dry-run evictions, by pod UID. */
export type TrialAnswers = ReadonlyMap<string, EvictionAnswer>

/**
 * Returns at most `most` pods to try, in node order. One pod of each workload comes first, because a workload's pods
 * usually share their budgets and webhooks.
 */
export function podsToTry(previews: readonly NodePreview[], most = MAX_TRIALS): readonly PodRef[] {
  const pods = previews.flatMap(({ evicts }) => evicts)
  const firstOfEach = [...Map.groupBy(pods, workloadOf).values()].flatMap((own) => own.slice(0, 1))
  return [...new Set([...firstOfEach, ...pods])].slice(0, most).map(refOfPod)
}

/** The finding for each kind of response that is specific to the pod. Other responses, such as throttling, produce no finding. */
const KINDS: Partial<Readonly<Record<Answer, FindingKind>>> = {
  Budget: 'ClosedBudget',
  Denied: 'Denied',
  Forbidden: 'Forbidden',
  ServerError: 'ServerError',
}

/** For each finding from a dry run, the findings of the preview that already report the same problem. */
const SAME: Partial<Readonly<Record<FindingKind, readonly FindingKind[]>>> = {
  ClosedBudget: ['ClosedBudget', 'ZeroBudget'],
  ServerError: ['SeveralBudgets'],
}

/** Returns the additional findings from the dry runs, node by node. */
export function trialFindings(previews: readonly NodePreview[], answers: TrialAnswers): readonly Finding[] {
  return previews.flatMap((preview) => {
    const asked = preview.evicts.flatMap((pod) => {
      const answer = answers.get(pod.metadata.uid)
      const kind = answer === undefined ? undefined : KINDS[answer.answer]
      return answer === undefined || kind === undefined || isKnown(preview, podName(pod), kind)
        ? []
        : [{ pod: podName(pod), kind, message: answer.message }]
    })
    // A webhook may refuse one pod because it is about to move it, and another for good, so each of its answers is shown.
    const alike = Map.groupBy(asked, ({ kind, message }) => (kind === 'Denied' ? `${kind} ${message}` : kind))
    return [...alike.values()].flatMap(([first, ...others]): Finding[] => {
      if (first === undefined) return []
      const { kind } = first
      const pods = [first, ...others].map(({ pod }) => pod).toSorted()
      const message = `${someOf(pods)}: dry run: ${first.message}`
      return [{ kind, node: preview.node, pods, budgets: [], blocks: kind === 'Forbidden', message }]
    })
  })
}

const isKnown = ({ findings }: NodePreview, pod: string, kind: FindingKind): boolean =>
  findings.some((finding) => (SAME[kind] ?? []).includes(finding.kind) && finding.pods.includes(pod))

/** Returns a sentence that says how many evictions were tried. */
export function describeTrials(previews: readonly NodePreview[], answers: TrialAnswers): string {
  const evicts = previews.flatMap((preview) => preview.evicts)
  const responses = evicts.flatMap(({ metadata }) => answers.get(metadata.uid) ?? [])
  const count = (...of: readonly Answer[]): number => responses.filter(({ answer }) => of.includes(answer)).length
  const refused = count('Budget', 'Denied', 'Forbidden', 'ServerError')
  const silent = count('NoAnswer', 'Throttled')
  const unanswered = silent === 0 ? '' : `; it did not answer for ${silent}, so Kobe stopped asking`
  const rest = responses.length < evicts.length ? ` that Kobe checked, out of ${evicts.length}` : ''
  const verdict = refused + silent === 0 ? `allow ${responses.length}` : `refuse ${refused}`
  return `the API server would now ${verdict} of ${plural(responses.length, 'planned eviction')}${rest}${unanswered}`
}
