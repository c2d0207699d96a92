import { useState } from 'preact/hooks'
import { type Overview, useOverview } from '../live.ts'
import { Filter, Loading, NoMatch, Toggle, View } from '../parts/layout.tsx'
import { NoEvents, Timeline } from '../parts/timeline.tsx'
import { filtered, parameter } from '../route.ts'

export function Events() {
  const live = useOverview({ collections: 'events' })
  const [paused, setPaused] = useState<Overview>()
  const { events } = paused ?? live
  const tools = (
    <>
      <Toggle name="warnings">Only warnings</Toggle>
      <label class="toggle">
        <input type="checkbox" checked={paused !== undefined} onChange={() => setPaused(paused ? undefined : live)} />
        Pause
      </label>
      <Filter of="events" />
    </>
  )
  return (
    <View title="Events" about="What Kobe did, newest first." tools={tools}>
      {events === undefined ? <Loading what="events" /> : <Shown events={events} />}
    </View>
  )
}

function Shown({ events }: { events: NonNullable<Overview['events']> }) {
  const wanted = parameter('warnings') ? events.filter(({ warning }) => warning) : events
  const shown = filtered(wanted, ({ reason, message, about, pool, cluster }) => [reason, message, about, pool, cluster])
  if (events.length === 0) return <NoEvents />
  if (shown.length === 0) return <NoMatch />
  return (
    <div class="card">
      <Timeline events={shown} />
    </div>
  )
}
