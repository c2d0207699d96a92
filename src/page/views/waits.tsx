/** Says what a running operation is waiting for, and for how long. */
import { ACTIVITIES, type Wait } from '../../wording/node-steps.ts'
import { Elapsed, List, Notice } from '../parts/layout.tsx'
import { Prose } from '../parts/prose.tsx'
import { now } from '../time.ts'

/** The time for which a node's wait is not shown. Every healthy step waits briefly, and the layout would jump each time. */
const BRIEF_MS = 5_000

export function Waits({ waits }: { waits: readonly Wait[] }) {
  const shown = waits
    .filter(({ node, since }) => node === undefined || now.value - Date.parse(since) >= BRIEF_MS)
    .map((wait) => ({ ...wait, name: wait.node?.name ?? '' }))
  if (shown.length === 0) return null
  return (
    <Notice tone="idle">
      <List class="remarks" items={shown} first={3}>
        {({ node, since, cause }) => (
          <>
            <strong>
              <Prose text={node ? `Waiting for ${node.name}, ${ACTIVITIES[node.step]} for ` : 'Waiting for '} />
              <Elapsed at={since} />:
            </strong>{' '}
            <Prose text={cause} />
          </>
        )}
      </List>
    </Notice>
  )
}
