import { useEffect, useState } from 'preact/hooks'
import { type Overview, useOverview } from '../live.ts'
import { Elapsed, Filter, Loading, NoMatch, Toggle, View } from '../parts/layout.tsx'
import { NoEvents, Timeline } from '../parts/timeline.tsx'
import { filtered, parameter } from '../route.ts'

/** Returns `text` once it has not changed for 400 ms. Each new filter opens a stream, so it is not sent on every keystroke. */
function useSettled(text: string): string {
  const [settled, setSettled] = useState(text)
  useEffect(() => {
    const timer = setTimeout(setSettled, 400, text)
    return () => clearTimeout(timer)
  }, [text])
  return settled
}

export function Events() {
  const filter = useSettled(parameter('q').slice(0, 200))
  const live = useOverview({ collections: 'events', filter, warnings: parameter('warnings') ? 'true' : 'false' })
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
  const oldest = shown.at(-1)
  if (oldest === undefined) return parameter('q') || parameter('warnings') ? <NoMatch /> : <NoEvents />
  return (
    <div class="card">
      <p class="muted">
        This list reaches back <Elapsed at={oldest.at} />.
      </p>
      <Timeline events={shown} />
    </div>
  )
}
