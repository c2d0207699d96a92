/** Shows the revisions of a pool, newest first. */
import { changesOf, describeJobs, remarksOn } from '../../wording/describe-revision.ts'
import { type Item, usePolled } from '../live.ts'
import { Badge } from '../parts/badge.tsx'
import { Card, Loading, Notice } from '../parts/layout.tsx'
import { call } from '../session.ts'
import { momentOf } from '../time.ts'

const REFRESH_MS = 5_000

export function History({ pool }: { pool: Item<'pools'> }) {
  const { name } = pool
  const { answer, problem } = usePolled(
    () => call('getPoolHistory', { params: { name } }),
    () => REFRESH_MS,
    [pool.revision, pool.failedUpgrade].join(),
  )
  return (
    <Card title="History">
      {problem && <Notice tone="warn">{problem}</Notice>}
      {!answer && !problem && <Loading what="the history" />}
      <ul class="rows revisions">
        {answer?.toReversed().map((revision) => (
          <li key={revision.number}>
            <span class="titled">
              <strong>Revision {revision.number}</strong>
              <Badge state={revision.outcome} />
            </span>
            <span class="muted">{[...remarksOn(revision), describeJobs(revision)].join(' · ')}</span>
            <span>{changesOf(revision).join(', ')}</span>
            <span class="muted end">{momentOf(revision.createdAt)}</span>
          </li>
        ))}
      </ul>
    </Card>
  )
}
