/** One pass of a Scale. Until its work has begun it can be cancelled or frozen, and waits for the cluster to be readable. */

import { plural } from '../../../base/plural.ts'
import { rivalOperation } from '../cluster/rival-operation.ts'
import { missingData } from '../limits/problem.ts'
import { fail, succeed } from '../run/outcome.ts'
import { cancelled, freezesOf, frozen, wait } from '../run/plan-next.ts'
import type { RunFacts } from '../run/run-facts.ts'
import type { Step } from '../run/step.ts'
import { beginScaleDown, planScaleDown } from './scale-down.ts'
import type { ScaleTarget } from './scale-target.ts'
import { beginScaleUp, planScaleUp } from './scale-up.ts'

export function planScale(facts: RunFacts, scale: ScaleTarget): Step {
  if (facts.batch !== undefined) return planScaleDown(facts, scale, facts.batch)
  if (scale.creatingSince !== undefined) return planScaleUp(facts, scale)
  if (scale.to === scale.from) return succeed(facts, `group ${scale.group} already has ${plural(scale.to, 'node')}`)
  return cancelled(facts) ?? notYet(facts) ?? (scale.to > scale.from ? beginScaleUp : beginScaleDown)(facts, scale)
}

function notYet(facts: RunFacts): Step | undefined {
  const rival = rivalOperation(facts.observed)
  if (rival !== undefined) return fail(facts, rival)
  const freezes = freezesOf(facts)
  if (freezes.length > 0) return frozen(facts, freezes, [])
  const unreadable = missingData(facts.observed)
  return unreadable && wait(facts, [unreadable])
}
