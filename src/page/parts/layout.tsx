/** The layout components that the views share. */

import type { ComponentChildren } from 'preact'
import { useEffect, useRef, useState } from 'preact/hooks'
import { elapsed, shortDuration } from '../../base/short-duration.ts'
import { parameter, setParameter } from '../route.ts'
import { now } from '../time.ts'
import { Icon } from './icon.tsx'
import { Sentence } from './prose.tsx'

interface Parent {
  readonly children?: ComponentChildren
}

interface ViewProps extends Parent {
  readonly title: string
  readonly badges?: ComponentChildren
  readonly about?: ComponentChildren
  readonly tools?: ComponentChildren
}

const Heading = ({ badges, about, tools, children }: Omit<ViewProps, 'title'>) => (
  <div class="heading">
    <div>
      <div class="titled">
        {children}
        {badges}
      </div>
      {about && <p class="muted">{about}</p>}
    </div>
    <div class="tools">{tools}</div>
  </div>
)

export function View({ title, children, ...heading }: ViewProps) {
  useEffect(() => {
    document.title = `${title} · Kobe`
  }, [title])
  return (
    <>
      <Heading {...heading}>
        <h1>{title}</h1>
      </Heading>
      {children}
    </>
  )
}

export const Card = ({ title, children, ...heading }: Omit<ViewProps, 'title'> & { title: ComponentChildren }) => (
  <section class="card">
    <Heading {...heading}>
      <h2>{title}</h2>
    </Heading>
    {children}
  </section>
)

export const Empty = ({ title, children }: Parent & { title: string }) => (
  <div class="empty">
    <strong>{title}</strong>
    <p>{children}</p>
  </div>
)

export const NoMatch = () => <Empty title="Nothing matches the filter">Change the filter, or clear it.</Empty>

export const Loading = ({ what }: { what: string }) => (
  <p class="loading" role="status">
    <Icon name="busy" /> Loading {what}…
  </p>
)

export const Notice = ({ tone, children }: Parent & { tone: 'idle' | 'warn' | 'bad' }) => (
  <div class={`notice ${tone}`}>
    <Icon name={tone === 'idle' ? 'info' : 'alert'} />
    <div>{children}</div>
  </div>
)

export const Remarks = ({ lines }: { lines: readonly string[] }) =>
  lines.length === 0 ? null : (
    <Notice tone="idle">
      <List class="remarks" items={[...new Set(lines)].map((name) => ({ name }))} first={5}>
        {({ name }) => <Sentence text={name} />}
      </List>
    </Notice>
  )

/** Below this, leaving out the seconds would change a duration by more than a tenth. */
const WITH_SECONDS_MS = 600_000

/** Shows how long ago `at` was or, with `future`, how long it is until then. */
export function Elapsed({ at, future }: { at: string; future?: boolean }) {
  const ms = (now.value - Date.parse(at)) * (future ? -1 : 1)
  return (
    <time dateTime={at} title={new Date(at).toString()}>
      {ms < WITH_SECONDS_MS ? elapsed(ms) : shortDuration(ms)}
    </time>
  )
}

export function Filter({ of }: { of: string }) {
  const input = useRef<HTMLInputElement>(null)
  useEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      if (event.key !== '/' || document.activeElement?.closest('input, dialog')) return
      event.preventDefault()
      input.current?.focus()
    }
    addEventListener('keydown', onKey)
    return () => removeEventListener('keydown', onKey)
  }, [])
  return (
    <label class="filter">
      <Icon name="search" />
      <input
        ref={input}
        type="search"
        aria-label={`Filter ${of}`}
        placeholder={`Filter ${of}`}
        value={parameter('q')}
        onInput={({ currentTarget }) => setParameter('q', currentTarget.value)}
      />
      <kbd>/</kbd>
    </label>
  )
}

/** A checkbox whose state is in the URL. */
export const Toggle = ({ name, children }: Parent & { name: string }) => (
  <label class="toggle">
    <input
      type="checkbox"
      checked={parameter(name) !== ''}
      onChange={({ currentTarget }) => setParameter(name, currentTarget.checked ? '1' : '')}
    />
    {children}
  </label>
)

interface ListProps<T> {
  readonly items: readonly T[]
  readonly class: string
  /** How many items are shown at first. */
  readonly first?: number
  children(item: T): ComponentChildren
}

/** A list that shows more on request, so that thousands of items stay cheap. */
export function List<T extends { readonly name: string }>({ items, first = 50, children, ...list }: ListProps<T>) {
  const [limit, setLimit] = useState(first)
  return (
    <>
      <ul {...list}>
        {items.slice(0, limit).map((item) => (
          <li key={item.name}>{children(item)}</li>
        ))}
      </ul>
      {items.length > limit && (
        <button type="button" class="more quiet" onClick={() => setLimit(limit + 200)}>
          Show more ({items.length - limit})
        </button>
      )}
    </>
  )
}
