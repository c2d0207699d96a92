/** Shows the plan of a node rollout: its batches in order, what blocks them, and where their pods would move. */

import { useLayoutEffect, useRef } from 'preact/hooks'
import { byCause } from '../../api/causes.ts'
import { plural } from '../../base/plural.ts'
import { shortDuration } from '../../base/short-duration.ts'
import type { Answer } from '../../client/operations.ts'
import { Icon } from './icon.tsx'
import { List, Notice, Remarks } from './layout.tsx'
import { Prose, Sentence } from './prose.tsx'

export type Plan = Answer<'planRollout'>
type PlannedNode = Plan['batches'][number]['nodes'][number]

const isFreeze = ({ reason }: Plan['notes'][number]): boolean => reason === 'Frozen'

/** Says what has become of an operation that was created from this plan. */
export const describeStart = ({ name }: { name: string }, { notes, refused }: Plan): string =>
  notes.some(isFreeze)
    ? `${name} waits until the cluster is unfrozen.`
    : `${name} ${refused ? 'waits until Kobe can read the cluster' : 'has started'}.`

/** With `scrolls`, the plan moves to the top of its dialog. Below a form, it would lie under the buttons on a small screen. */
export function PlanPreview({ plan, scrolls }: { plan: Plan; scrolls?: boolean }) {
  const { refused, totalNodes, batches, estimateMs, notes, leftOut, groups } = plan
  const duration = plan.estimateUnknown ? 'duration unknown' : `about ${shortDuration(estimateMs)}`
  const heading = useRef<HTMLHeadingElement>(null)
  // Focus moves to the heading. Otherwise a second Enter would start the rollout before the user has read its plan.
  useLayoutEffect(() => {
    heading.current?.focus()
    if (scrolls) heading.current?.scrollIntoView()
  }, [])
  // These get notices of their own, because the user must see them and the list of remarks shows only its first few.
  const urgent = notes.filter((note) => note.reason === 'Interruption' || isFreeze(note))
  const waits = [...new Set(batches.flatMap(({ waitsFor }) => waitsFor))]
  const isRemark = (note: Plan['notes'][number]): boolean =>
    note.level !== 'Debug' &&
    !urgent.includes(note) &&
    !(plan.effect && note.reason === 'LeftoverReleased') &&
    !waits.some((wait) => note.message.endsWith(wait))
  const remarks = [
    ...notes.filter(isRemark).map(({ message }) => message),
    ...groups.flatMap(({ name, skipped }) => (skipped ? `${name}: ${skipped}` : [])),
    ...byCause(leftOut.map(({ node, message }) => ({ name: node, message }))),
  ]
  const size = `${plural(totalNodes, 'node')} in ${plural(batches.length, 'batch', 'batches')}`
  return (
    <div class="plan">
      <h3 ref={heading} tabIndex={-1}>
        {totalNodes === 0 ? (refused ? 'There is no plan' : 'No node would change') : `${size}, ${duration}`}
      </h3>
      {refused && (
        <Notice tone={plan.canStart ? 'warn' : 'bad'}>
          The rollout {plan.canStart ? 'would wait' : 'cannot start now'}: <Prose text={refused.message} />
        </Notice>
      )}
      {plan.effect && (
        <p>
          <Sentence text={plan.effect} />
        </p>
      )}
      {urgent.map(({ message }) => (
        <Notice key={message} tone="warn">
          <Sentence text={message} />
        </Notice>
      ))}
      <Remarks lines={remarks} />
      <Batches batches={batches} first={10} />
    </div>
  )
}

/** Numbers the batches, and leaves each wait only with the first one that has it. */
function numbered(batches: Plan['batches']) {
  const told = new Set<string>()
  return batches.map((batch, index) => ({
    ...batch,
    name: `${index + 1}`,
    waitsFor: batch.waitsFor.filter((wait) => !told.has(wait) && told.add(wait)),
  }))
}

export const Batches = ({ batches, first }: { batches: Plan['batches']; first: number }) => (
  <List class="batches" first={first} items={numbered(batches)}>
    {({ name, nodes, waitsFor }) => (
      <>
        <span class="number">{name}</span>
        <div>
          {waitsFor.map((what) => (
            <p key={what} class="muted">
              Waits first: <Prose text={what} />
            </p>
          ))}
          <List class="planned" items={nodes} first={5}>
            {(node) => <Node node={node} />}
          </List>
        </div>
      </>
    )}
  </List>
)

const Node = ({ node: { name, reasons, findings, pods = [] } }: { node: PlannedNode }) => (
  <>
    <div class="titled">
      <strong>{name}</strong>
      <span class="muted">{reasons.join('; ')}</span>
    </div>
    <Moves pods={pods} />
    {findings.map(({ message, blocks }) =>
      blocks ? (
        <Notice key={message} tone="bad">
          <Prose text={message} />
        </Notice>
      ) : (
        <p key={message} class="muted">
          <Prose text={message} />
        </p>
      ),
    )}
  </>
)

/** Lists the pods that would move, grouped by their destination. */
export const Moves = ({ pods }: { pods: NonNullable<PlannedNode['pods']> }) => (
  <ul class="moves">
    {[...Map.groupBy(pods, ({ to, reason, verdict }) => to ?? reason ?? verdict)].map(([place, own]) => (
      <li key={place} class={own.every(({ verdict }) => verdict === 'Fits') ? undefined : 'warn'}>
        <span>
          <Prose text={own.map(({ pod }) => pod).join(', ')} />
        </span>{' '}
        <span class="destination">
          <Icon name={own[0]?.to ? 'arrow' : 'alert'} />
          <span class="unseen">{own[0]?.to && 'to'}</span> <b>{place}</b>
        </span>
      </li>
    ))}
  </ul>
)
