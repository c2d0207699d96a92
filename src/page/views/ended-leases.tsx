/** Tells users when one of their leases has ended although they did not release it. A notice stays even after its lease is deleted. */
import { signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import type { Item } from '../live.ts'
import { Notice } from '../parts/layout.tsx'
import { Prose } from '../parts/prose.tsx'
import { sentence } from '../sentence.ts'
import { session } from '../session.ts'
import { now } from '../time.ts'
import { nameOf } from './lease-dialogs.tsx'

type Lease = Item<'leases'>

/** The text of the notice for each lease name. A dismissed notice stays as undefined, so that it is not shown again. */
const notices = signal<ReadonlyMap<string, string | undefined>>(new Map())
let lastSeen: readonly Lease[] = []

session.subscribe(() => {
  notices.value = new Map()
  lastSeen = []
})

function set(name: string, text: string | undefined): void {
  notices.value = new Map(notices.value).set(name, text)
}

function report(lease: Lease, why: string): void {
  if (!notices.value.has(lease.name)) set(lease.name, sentence(`Your lease ${nameOf(lease)} has ended: ${why}`))
}

function notice(leases: readonly Lease[]): void {
  const own = leases.filter((lease) => lease.own)
  for (const lease of own) if (lease.endedUnasked) report(lease, lease.message ?? lease.phase)
  // A lease that vanished after its expiry is reported too. Kobe keeps an ended lease for only a few minutes, and the
  // tab may have been hidden for longer.
  const gone = lastSeen.filter(({ name, phase }) => phase === 'Bound' && !own.some((lease) => lease.name === name))
  for (const lease of gone) if (Date.parse(lease.expiresAt ?? '') <= now.value) report(lease, 'its time is up')
  lastSeen = own
}

export function EndedLeases({ leases }: { leases: readonly Lease[] | undefined }) {
  useEffect(() => leases && notice(leases), [leases])
  const shown = [...notices.value].filter(([, text]) => text !== undefined)
  return (
    <div class="endings" role="status">
      {shown.map(([name, text]) => (
        <Notice key={name} tone="warn">
          <span>
            <Prose text={text ?? ''} />
          </span>
          <button type="button" onClick={() => set(name, undefined)}>
            Dismiss
          </button>
        </Notice>
      ))}
    </div>
  )
}
