/** Makes the plan of a round, from a dry run in each of its clusters. */

import { accountOfLeftOut } from '../../api/node-outcomes.ts'
import { someOf } from '../../base/some-of.ts'
import { endingOf } from '../../core/maintain/end/ending.ts'
import { type MaintainRequest, RunError } from '../../core/maintain/maintain-request.ts'
import { lacksProof } from '../../core/maintain/rounds/plan-round.ts'
import type { Round } from '../../core/maintain/rounds/round.ts'
import { hasReached, isFinishedIn } from '../../core/maintain/rounds/round-mark.ts'
import type { RolloutPlan } from '../../core/nodes/state/cluster-insight.ts'
import type { Outcome } from '../caller.ts'
import { shareHost } from '../private-host.ts'
import type { ClusterWatch } from './cluster-watch.ts'
import type { ClusterPlan, RoundRequest } from './round-caller.ts'
import { requestIn } from './round-driver.ts'
import type { RoundJudge } from './round-judge.ts'
import { type RoundSession, runIn } from './round-session.ts'

const hasWork = ({ totalNodes, leftOut }: RolloutPlan, { isScheduled }: MaintainRequest): boolean =>
  totalNodes > 0 || leftOut.some(({ node, ...why }) => accountOfLeftOut({ name: node, ...why }).isLeft || !isScheduled)

/** The user's decisions about single nodes are meant for the named cluster alone. */
function dryRunOf({ request, only }: RoundRequest, judge: RoundJudge, watch: ClusterWatch): MaintainRequest {
  const { context, reading } = watch
  const { round } = judge
  const { skip: _ofNamed, ...options } = request.options
  const ofOthers = context !== (only ?? context) && ({ mode: 'start', retry: [], assumeDone: [], options } as const)
  const choosesNodes = !hasReached(reading?.mark, round) || isFinishedIn(reading?.mark, round)
  return requestIn({ ...request, ...ofOthers, isDryRun: true }, judge, watch, { needsProof: false, choosesNodes })
}

function clusterPlanOf(
  { context, reading }: ClusterWatch,
  request: MaintainRequest,
  plan: RolloutPlan | undefined,
  error: RunError | undefined,
): Omit<ClusterPlan, 'wave'> {
  if (error?.kind === 'Invalid') throw error
  const refusal =
    error ?? (plan?.refused && new RunError('Refused', 'the run is refused', { why: plan.refused.message }))
  const isDue = !plan || !!refusal || !!reading?.record || hasWork(plan, request)
  return { context, plan, isDue, refusal, note: reading?.freeze && `it is ${reading.freeze}` }
}

/** Makes the plan of one cluster with a dry run. A cluster whose plan is unknown counts as due, so that it stays behind the gate. */
async function preview(
  { asked, caller }: RoundSession,
  judge: RoundJudge,
  watch: ClusterWatch,
  host: ReturnType<typeof shareHost>,
): Promise<Omit<ClusterPlan, 'wave'>> {
  const { context, reading, state } = watch
  if (state.silence) return { context, isDue: true, silence: state.silence.message }
  if (isFinishedIn(reading?.mark, judge.round) && context !== asked.only)
    return { context, isDue: false, note: 'it is finished' }
  const request = dryRunOf(asked, judge, watch)
  let plan: RolloutPlan | undefined
  const outcome = await runIn(caller, context, request, (own) => ({
    startHost: host.start,
    say: (kind, text) => (kind === 'Info' ? undefined : own.say(kind, text)),
    async showPlan(choice) {
      plan = choice.plan
    },
  }))
  if (typeof outcome === 'string') return { context, isDue: true, silence: outcome }
  return clusterPlanOf(watch, request, plan, outcome.error)
}

export async function previewAll(session: RoundSession, judge: RoundJudge): Promise<ClusterPlan[]> {
  const plans: ClusterPlan[] = []
  const host = shareHost()
  try {
    // One dry run at a time needs the memory of one.
    for (const watch of session.watches)
      plans.push({
        ...(await preview(session, judge, watch, host)),
        wave: session.asked.waves.findIndex(({ contexts }) => contexts.includes(watch.context)) + 1,
      })
  } finally {
    await host.close()
  }
  return plans
}

/** A dry run that could not check every cluster fails, so that a pipeline does not take it for a pass. */
export function endOfDryRun(plans: readonly ClusterPlan[]): Pick<Outcome, 'refusesPlan' | 'error' | 'exitCode'> {
  const refusesPlan = plans.some(({ refusal }) => refusal)
  const silent = plans.flatMap(({ context, silence }) => (silence === undefined ? [] : context))
  if (refusesPlan || silent.length === 0) return { refusesPlan }
  const error = new RunError('Lost', 'the plan is incomplete', {
    why: `Kobe could not check ${someOf(silent)}, and later waves would wait for a cluster that does not answer`,
    fix: 'check the connection, and try again; nothing was changed',
  })
  return { error, exitCode: endingOf({ error }).exitCode }
}

/** Marks the clusters without due nodes in which one node will get the command again, so that the plan does not hide that drain. */
export const withRepeats = (
  { asked: { waves }, watches }: RoundSession,
  round: Round,
  plans: readonly ClusterPlan[],
): ClusterPlan[] =>
  plans.map((plan, at) => {
    const [wave, mark] = [waves[plan.wave - 1], watches[at]?.reading?.mark]
    const isNeeded = !plan.isDue && plans.some((later) => later.wave > plan.wave && later.isDue)
    return isNeeded && wave && lacksProof({ wave, mark }, round) ? { ...plan, repeats: true } : plan
  })
