import type { Item } from '../live.ts'
import { momentOf } from '../time.ts'
import { Icon } from './icon.tsx'
import { Card, Empty, List, Loading } from './layout.tsx'
import { Sentence } from './prose.tsx'

type Events = readonly Item<'events'>[]

function linkOf({ kind, about, pool, cluster }: Item<'events'>): string {
  if (kind === 'ClusterLease') return `#/leases?ended=1&q=${about}`
  if (kind === 'NodeOperation') return `#/operations/${about}`
  return cluster ? `#/clusters/${cluster}` : pool ? `#/pools/${pool}` : '#/clusters'
}

export const Timeline = ({ events, first = 50 }: { events: Events; first?: number }) => (
  <List class="timeline" items={events} first={first}>
    {(event) => (
      <>
        <time dateTime={event.at}>{momentOf(event.at)}</time>
        <span class={event.warning ? 'mark warn' : 'mark'}>{event.warning && <Icon name="alert" />}</span>
        <div>
          <div class="titled">
            <strong>{event.warning ? `Warning: ${event.reason}` : event.reason}</strong>
            <a href={linkOf(event)}>{event.about}</a>
            {event.count > 1 && <span class="muted">{event.count} times</span>}
          </div>
          {event.message !== event.reason.toLowerCase() && (
            <p class="muted">
              <Sentence text={event.message} />
            </p>
          )}
        </div>
      </>
    )}
  </List>
)

export const NoEvents = () => (
  <Empty title="No recent events">Events appear here as they happen. The host keeps them for about an hour.</Empty>
)

/** Leaves out a node's warning if a later one about the same object names that node and gives the same cause. */
const withoutRepeatedCauses = (events: Events): Events =>
  events.filter(({ warning, about, message }, index) => {
    const [, node = '', cause = ''] = (warning && /^(\S+): (.+)/s.exec(message)) || []
    const repeats = (later: Events[number]): boolean =>
      later.about === about && later.message.split(/[\s,:]+/).includes(node) && later.message.includes(cause)
    return cause === '' || !events.slice(0, index).some(repeats)
  })

export const RecentEvents = ({ events }: { events: Events | undefined }) => (
  <Card title="Events">
    {events === undefined && <Loading what="events" />}
    {events && (events.length === 0 ? <NoEvents /> : <Timeline events={withoutRepeatedCauses(events)} first={8} />)}
  </Card>
)
