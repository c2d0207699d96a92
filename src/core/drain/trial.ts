/**
 * Dry-run evictions pass through budgets and admission webhooks without effect. This picks the pods to try and turns the
 * responses into findings.
 */

import { someOf } from '../../base/some-of.ts'
import type { Answer, EvictionAnswer } from './model.ts'
import type { PodRef } from './pod.ts'
import { podName, refOfPod } from './pod.ts'
import type { Finding, FindingKind, NodePreview } from './preview.ts'
import { workloadOf } from './returning-pods.ts'

/** The maximum number of dry-run evictions in one preview. */
const MAX_TRIALS = 50

/** By UID of the pod. */
export type TrialAnswers = ReadonlyMap<string, EvictionAnswer>

/** Returns one pod of each workload first, in node order, because its other pods usually share budgets and webhooks. The rest follow. */
export function podsToTry(previews: readonly NodePreview[], most = MAX_TRIALS): readonly PodRef[] {
  const pods = previews.flatMap(({ evicts }) => evicts)
  const firstOfEach = [...Map.groupBy(pods, workloadOf).values()].flatMap((own) => own.slice(0, 1))
  return [...new Set([...firstOfEach, ...pods])].slice(0, most).map(refOfPod)
}

/** Responses that say something about the pod itself. */
const KINDS: Partial<Readonly<Record<Answer, FindingKind>>> = {
  Budget: 'ClosedBudget',
  Denied: 'Denied',
  Forbidden: 'Forbidden',
  ServerError: 'ServerError',
}

/** Findings from the objects that make the same finding from a dry run redundant. */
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
    return [...Map.groupBy(asked, ({ kind }) => kind)].map(([kind, group]): Finding => {
      const pods = group.map(({ pod }) => pod).toSorted()
      const message = `${someOf(pods)}: dry run: ${group[0]?.message ?? ''}`
      return { kind, node: preview.node, pods, budgets: [], blocks: kind === 'Forbidden', message }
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
  const unanswered = silent === 0 ? '' : `, ${silent} had no answer, and no more were tried`
  return `${responses.length} of ${evicts.length} evictions were tried as dry runs: ${refused} would be refused now${unanswered}`
}
