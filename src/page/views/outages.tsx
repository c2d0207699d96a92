/** Says which workloads an operation has taken down, now or earlier, or that it has taken none down. */
import { elapsed } from '../../base/short-duration.ts'
import { someOf } from '../../base/some-of.ts'
import { outageText } from '../../wording/describe-outages.ts'
import type { Item } from '../live.ts'
import { Elapsed, List, Notice } from '../parts/layout.tsx'
import { Prose, Sentence } from '../parts/prose.tsx'

type OperationItem = Item<'operations'>
type Gap = NonNullable<NonNullable<OperationItem['gaps']>['items']>[number]

const LOSSES: Readonly<Record<Gap['loses'], string>> = {
  EveryPod: '',
  Majority: ' (no majority)',
  LoadBalancer: ' (no pod in its load balancer)',
}

/** Returns true while a workload is down. The operator follows an outage beyond the end of its operation. */
export const hasOutage = ({ gaps }: OperationItem): boolean => gaps?.items?.some(({ ongoing }) => ongoing) === true

/** Names the nodes on which Kobe worked when the gaps began. The card has often moved on to other nodes by now. */
function describeOnset(gaps: readonly Gap[]): string {
  const names = [...new Set(gaps.flatMap(({ nodes }) => nodes))]
  return names.length === 0 ? '' : `. It went down while Kobe worked on ${someOf(names)}.`
}

const byName = (gaps: readonly Gap[]) =>
  [...Map.groupBy(gaps, ({ name, loses }) => name + LOSSES[loses])].map(([name, own]) => ({
    name,
    since: own[0]?.since ?? '',
    onset: describeOnset(own),
    seconds: own.reduce((sum, { seconds = 0 }) => sum + seconds, 0),
  }))

export function Outages({ operation }: { operation: OperationItem }) {
  const { items = [], omitted } = operation.gaps ?? {}
  // A Service that went down with its workload would only repeat that outage.
  const gaps = items.filter(({ workload, since }) => !items.some((one) => one.name === workload && one.since === since))
  const { down = [], over = [] } = Object.groupBy(gaps, ({ ongoing }) => (ongoing ? 'down' : 'over'))
  const allClear = gaps.length === 0 && operation.progress !== undefined ? outageText(operation) : undefined
  return (
    <>
      {down.length > 0 && (
        <Notice tone="bad">
          <List class="remarks" items={byName(down)} first={5}>
            {({ name, since, onset }) => (
              <strong>
                <Prose text={`Down: ${name}, for `} />
                <Elapsed at={since} />
                <Prose text={onset} />
              </strong>
            )}
          </List>
        </Notice>
      )}
      {over.length > 0 && (
        <Notice tone="warn">
          <List class="remarks" items={byName(over).sort((a, b) => b.seconds - a.seconds)} first={5}>
            {({ name, seconds, onset }) => <Prose text={`Was down: ${name}, for ${elapsed(seconds * 1000)}${onset}`} />}
          </List>
          {omitted && <p>Shorter outages are not listed.</p>}
        </Notice>
      )}
      {allClear && (
        <p class="muted">
          <Sentence text={allClear} />
        </p>
      )}
    </>
  )
}
