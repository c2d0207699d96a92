import type { ComponentChildren } from 'preact'
import { type Attention, describeObjects, mostUrgentFirst } from '../../wording/describe-attention.ts'
import { Elapsed, List, Notice } from './layout.tsx'
import { Prose, Sentence } from './prose.tsx'

const TONES = { error: 'bad', warning: 'warn', note: 'idle' } as const

/** A failed operation has the colour that it has on its cluster's own page. */
const toneOf = ({ name, severity }: Attention): (typeof TONES)[Attention['severity']] =>
  name.endsWith('/outcome') && severity === 'warning' ? 'bad' : TONES[severity]

export interface Shown extends Attention {
  /** The label of a button on the page that does what the entry's command does. */
  readonly button?: string | undefined
  /** What to do, in place of the advice and the command. */
  readonly next?: string | undefined
  readonly tools?: ComponentChildren
}

export function AttentionList({ entries }: { entries: readonly Shown[] }) {
  if (entries.length === 0) return null
  return (
    <section class="card" aria-label="Needs attention">
      <h2>Needs attention</h2>
      <List class="attention" items={mostUrgentFirst(entries)} first={5}>
        {(entry) => <Entry entry={entry} />}
      </List>
    </section>
  )
}

function Entry({ entry }: { entry: Shown }) {
  const { title, cause, advice, command, since, pool, cluster, button, tools } = entry
  const link = cluster ? `#/clusters/${cluster}` : pool && `#/pools/${pool}`
  const isInCause = advice === undefined && cause.includes(button ? `the ${button} button` : `\`${command}\``)
  const action = button ? `press ${button}` : `run \`${command}\``
  const next = entry.next ?? [advice, action].filter(Boolean).join(', then ')
  return (
    <Notice tone={toneOf(entry)}>
      <strong>{link ? <a href={link}>{title}</a> : title}</strong>
      <p>
        <Sentence text={cause} />
      </p>
      {!isInCause && (
        <p>
          Next: <Prose text={next} />
        </p>
      )}
      <p class="muted">
        {describeObjects(entry)}
        {since && ' · for '}
        {since && <Elapsed at={since} />}
      </p>
      <div class="tools">{tools}</div>
    </Notice>
  )
}
