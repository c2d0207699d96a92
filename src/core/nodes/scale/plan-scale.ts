/**
 * Plans one reconcile of a Scale operation. Until its work has begun, it can be cancelled or frozen, and it waits for
 * the cluster to be readable.
 */

import { plural } from '../../../base/plural.ts'
import { reasonToYield } from '../limits/rival-operation.ts'
import { cancelled } from '../run/plan-next.ts'
import { freezesOf, frozen, wait } from '../run/wait.ts'
import { fail, succeed } from '../state/outcome.ts'
import { missingData } from '../state/problem.ts'
import type { RunFacts } from '../state/run-facts.ts'
import type { Step } from '../state/step.ts'
import type { ScaleTarget } from '../targets/scale-target.ts'
import { beginScaleDown, finishScaleDown, planScaleDown } from './scale-down.ts'
import { beginScaleUp, planScaleUp } from './scale-up.ts'

export function planScale(facts: RunFacts, scale: ScaleTarget): Step {
  if (facts.batch !== undefined) return planScaleDown(facts, scale, facts.batch)
  if (scale.creatingSince !== undefined) return planScaleUp(facts, scale)
  if (scale.removingSince !== undefined) return cancelled(facts) ?? finishScaleDown(facts, scale)
  if (scale.to === scale.from) return succeed(facts, `group ${scale.group} already has ${plural(scale.to, 'node')}`)
  return cancelled(facts) ?? notYet(facts) ?? (scale.to > scale.from ? beginScaleUp : beginScaleDown)(facts, scale)
}

function notYet(facts: RunFacts): Step | undefined {
  const rival = reasonToYield(facts.observed)
  if (rival !== undefined) return fail(facts, rival)
  const freezes = freezesOf(facts)
  if (freezes.length > 0) return frozen(facts, freezes, [])
  const unreadable = missingData(facts.observed)
  return unreadable && wait(facts, [unreadable])
}
