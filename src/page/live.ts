/** Keeps the data of a view up to date over one server-sent event stream, which is reopened whenever it ends. */
import { effect, signal } from '@preact/signals'
import { useEffect, useState } from 'preact/hooks'
import { compareNaturally } from '../base/compare-naturally.ts'
import { errorMessage } from '../base/error-message.ts'
import { omitUndefined } from '../base/omit-undefined.ts'
import { createEventParser } from '../client/event-parser.ts'
import type { Answer, Input } from '../client/operations.ts'
import { send } from './session.ts'
import { setClockRunning, setServerTime } from './time.ts'

export type Overview = Answer<'getOverview'>
export type Item<C extends keyof Overview> = NonNullable<Overview[C]>[number]
type Query = Input<'watchOverview'>['query']

/** Why the view is not up to date; undefined while it is. */
export const outage = signal<string | undefined>(undefined)
// Times that counted on would make old data look live, and would claim that a step or an outage still lasts.
effect(() => setClockRunning(outage.value === undefined))

/** The silence after which the stream counts as broken. The server sends something every 15 s. */
const SILENCE_MS = 40_000
const RETRY_MS = { first: 250, most: 5_000 }

const tabIsVisible = signal(!document.hidden)
document.addEventListener('visibilitychange', () => {
  tabIsVisible.value = !document.hidden
})

/**
 * Returns the live collections that `query` asks for. A collection is undefined until it has arrived. Events are sorted
 * newest first, and other items by name. Every view has to call this, because only the stream keeps `outage` true.
 */
export function useOverview(query: Query): Overview {
  const [overview, setOverview] = useState<Overview>({})
  // A background tab closes its stream, because a browser opens at most six HTTP/1.1 connections to one server.
  const isVisible = tabIsVisible.value
  useEffect(() => {
    if (!isVisible) return undefined
    const leaving = new AbortController()
    follow(query, leaving.signal, (changed) => setOverview((old) => ({ ...old, ...changed }))).catch(reportError)
    return () => leaving.abort()
  }, [JSON.stringify(query), isVisible])
  return overview
}

/**
 * Polls data that the stream does not carry, while the tab is visible. It calls `read` at once, whenever `version`
 * changes or the connection returns, and again after the delay that `pauseMs` returns, if it returns one. A failed read
 * is retried after 5 s. Its problem is not returned while `outage` already says the same.
 */
export function usePolled<T>(
  read: () => Promise<T>,
  pauseMs: (answer: T) => number | undefined,
  version = '',
): { answer?: T; problem?: string } {
  const [state, setState] = useState<{ answer?: T; problem?: string }>({})
  const isVisible = tabIsVisible.value
  useEffect(() => {
    let [isWanted, timer]: [boolean, ReturnType<typeof setTimeout>?] = [isVisible]
    const show = (next: typeof state, ms: number | undefined): void => {
      if (!isWanted) return
      setState(({ answer }) => ({ ...(answer && { answer }), ...next }))
      if (ms !== undefined) timer = setTimeout(poll, ms)
    }
    const poll = (): void => {
      read().then(
        (answer) => show({ answer }, pauseMs(answer)),
        (error) => show({ problem: errorMessage(error) }, RETRY_MS.most),
      )
    }
    if (isWanted) poll()
    return () => {
      isWanted = false
      clearTimeout(timer)
    }
  }, [version, isVisible, outage.value])
  return state.problem === outage.value ? omitUndefined({ answer: state.answer }) : state
}

async function follow(query: Query, leaving: AbortSignal, onChange: (changed: Overview) => void): Promise<void> {
  let delayMs = RETRY_MS.first
  while (!leaving.aborted) {
    try {
      await readStream(query, leaving, (changed) => {
        delayMs = RETRY_MS.first
        outage.value = undefined
        onChange(changed)
      })
    } catch (error) {
      if (!leaving.aborted) outage.value = errorMessage(error)
    }
    await new Promise((resolve) => setTimeout(resolve, delayMs * (1 + Math.random())))
    delayMs = Math.min(delayMs * 2, RETRY_MS.most / 2)
  }
}

async function readStream(query: Query, leaving: AbortSignal, onChange: (changed: Overview) => void): Promise<void> {
  const silence = new AbortController()
  const giveUp = () => setTimeout(() => silence.abort(), SILENCE_MS)
  let timer = giveUp()
  try {
    const response = await send('watchOverview', { query }, AbortSignal.any([leaving, silence.signal]))
    setServerTime(response.headers.get('date'))
    const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader()
    const next = () => reader?.read().catch(() => Promise.reject(new Error('The connection to Kobe was lost.')))
    const parser = createEventParser()
    const apply = createCollections()
    for (let chunk = await next(); chunk?.value !== undefined; chunk = await next()) {
      clearTimeout(timer)
      timer = giveUp()
      for (const { event, data } of parser.push(chunk.value)) onChange({ [event]: apply(event, JSON.parse(data)) })
    }
  } finally {
    clearTimeout(timer)
  }
}

interface Named {
  readonly name: string
  readonly at?: string
}

const byName = (a: Named, b: Named): number => compareNaturally(a.name, b.name)
const newestFirst = (a: Named, b: Named): number => (`${a.at} ${a.name}` < `${b.at} ${b.name}` ? 1 : -1)

/**
 * Returns a function that applies one stream event to its collection, and returns the sorted items. Each stream starts
 * with empty collections, because it begins by sending all items.
 */
function createCollections() {
  const collections = new Map<string, Map<string, Named>>()
  return (collection: string, { put, remove }: { put: Named[]; remove: string[] }): Named[] => {
    const items = collections.get(collection) ?? new Map<string, Named>()
    collections.set(collection, items)
    for (const name of remove) items.delete(name)
    for (const item of put) items.set(item.name, item)
    return [...items.values()].sort(collection === 'events' ? newestFirst : byName)
  }
}
