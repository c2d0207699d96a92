/**
 * `--lag` loads this into every Node.js process of a run. It makes state lag as much as it may on a busy machine, so that a test which
 * reads too early fails every time. It rewrites sources and bundles as they load, so `src` needs no support for it.
 */
import module from 'node:module'
import { setTimeout as delay } from 'node:timers/promises'

const WATCH_DELAY_MS = 150

const CHANGES = [
  // A pool's status waits for the longest pause between two reconciles.
  [/(BURST_MS = \{\s*least:) 100\b/, '$1 1000'],
  // The caches of Kobe's own kinds get each event late.
  [
    /client\.watch\(type, this\.#watchOptions\(controller\.signal\)\)/,
    'globalThis.delayEvents(type, $&, this.#options.clock)',
  ],
]

/** Each event is late by the same time, so a burst is shifted and not slowed down. */
async function* shifted(events) {
  const source = events[Symbol.asyncIterator]()
  const readAhead = () => {
    const link = source
      .next()
      .then(({ done, value }) => done || { value, due: delay(WATCH_DELAY_MS), next: readAhead() })
    // The consumer may have stopped before it gets to this error.
    link.catch(() => undefined)
    return link
  }
  for (let link = await readAhead(); link !== true; link = await link.next) {
    await link.due
    yield link.value
  }
}

// On a FakeClock, a real delay would last for virtual hours.
globalThis.delayEvents = (type, events, clock) =>
  type.group === 'kobe.kunobi.ninja' && !('advance' in clock) ? shifted(events) : events

module.registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context)
    if (!/\/(pool\/controller\.ts|reflector\.ts|dist\/chunks\/[^/]+)$/.test(url)) return loaded
    const source = CHANGES.reduce((text, [find, replace]) => text.replace(find, replace), String(loaded.source))
    return { ...loaded, source }
  },
})
