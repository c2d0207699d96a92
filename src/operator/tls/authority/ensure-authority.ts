/**
 * Creates and replaces the stored CA as `planAuthority` decides. Any replica may do so, since a write fails if another
 * replica wrote first.
 */
import { parseDuration } from '../../../api/duration.ts'
import { formatTimestamp } from '../../../api/timestamp.ts'
import { assertNever } from '../../../base/assert-never.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { type AuthorityStep, planAuthority } from '../../../core/certificates/plan-certificates.ts'
import type { Clock } from '../../../kube/clock.ts'
import { type Authority, type AuthorityStore, CA_FILE, type Ca, endOf, entriesOf, parseAuthority } from './authority.ts'

export interface TlsContext {
  readonly clock: Pick<Clock, 'now' | 'after'>
  /** Warns the administrator. It may be called with the same message at every refresh. */
  warn(message: string): void
}

export type UsableAuthority = Authority & { readonly current: Ca }

interface AuthorityUse {
  /** The CA in use. It is stored again if it was deleted and has not expired, because every kubeconfig trusts it. */
  readonly known?: Authority | undefined
  /** Reports whether the caller already has a usable certificate from this CA. If so, the CA can stay in use even without its key. */
  hasCertificateFrom?(caCert: string): boolean
}

const CONFLICT_PAUSE_MS = 50

export async function ensureAuthority(
  store: AuthorityStore,
  context: TlsContext,
  use: AuthorityUse = {},
): Promise<UsableAuthority> {
  for (;;) {
    const authority = await reconcile(store, context, use)
    if (authority !== undefined) return authority
    await context.clock.after(CONFLICT_PAUSE_MS)
  }
}

/** Plans and stores the CA's changes once. Returns the CA, or undefined if another replica wrote first. */
async function reconcile(
  store: AuthorityStore,
  context: TlsContext,
  use: AuthorityUse,
): Promise<UsableAuthority | undefined> {
  const { entries, replace } = await store.read()
  const now = context.clock.now()
  const restored = entries[CA_FILE] === undefined ? use.known : undefined
  let authority = restored ?? parseAuthority(entries, store.place)
  const requestedOverlapMs = readRequest(entries.rotate, store.place, context)
  const steps = planAuthority(omitUndefined({ ...observe(authority, use, now), requestedOverlapMs }), now)
  for (const step of steps) authority = await execute(step, authority, now)
  // Keep an invalid rotation request, so that the administrator can correct it.
  const rotate = requestedOverlapMs === undefined ? entries.rotate : undefined
  const changed = steps.length > 0 || restored !== undefined
  if (changed && !(await replace(omitUndefined({ ...entriesOf(authority, now), rotate })))) return undefined
  for (const message of describe(steps, authority, store.place)) context.warn(message)
  return usable(authority)
}

function readRequest(text: string | undefined, place: string, { warn }: TlsContext): number | undefined {
  if (text === undefined) return undefined
  const overlapMs = parseDuration(text)
  if (overlapMs === undefined) {
    warn(`The CA is not replaced, because "rotate" in ${place} is not a duration from 1s to 8760h, such as 720h.`)
  }
  return overlapMs
}

function observe({ current, successor, retireAt }: Authority, use: AuthorityUse, now: number) {
  const canServe = ({ cert, key }: Ca): boolean => key !== undefined || use.hasCertificateFrom?.(cert) === true
  return {
    current: current && { endsAt: endOf(current.cert), canServe: canServe(current) },
    hasSuccessor: successor !== undefined && endOf(successor.cert) > now,
    retireAt,
  }
}

async function execute(step: AuthorityStep, authority: Authority, now: number): Promise<Authority> {
  const { current, successor, others, retireAt } = authority
  switch (step.kind) {
    case 'Create':
      return { current: await createCa(now), others: [] }
    case 'Announce':
      return { ...authority, successor: successor ?? (await createCa(now)), retireAt: step.retireAt }
    case 'Switch':
      return omitUndefined({ current: successor, others: current ? [current.cert, ...others] : others, retireAt })
    case 'Retire':
      return omitUndefined({ current, others: [] })
    default:
      return assertNever(step)
  }
}

/** Creates a CA. The timestamp in its common name distinguishes two CAs in one bundle. */
async function createCa(now: number): Promise<Ca> {
  const { createPki } = await import('../../../pki/index.ts')
  const { caCert, caKey } = await createPki({ commonName: `kobe ${formatTimestamp(now)}`, hosts: [] })
  return { cert: caCert, key: caKey }
}

function usable({ current, ...rest }: Authority): UsableAuthority {
  if (current === undefined) throw new Error('the plan left no CA that signs')
  return { ...rest, current }
}

const HAND_OUT = 'Give clients the new ca.crt, and have them fetch their kubeconfigs again.'

function describe(steps: readonly AuthorityStep[], { successor, retireAt }: Authority, place: string): string[] {
  const messages = steps.flatMap((step) => {
    if (step.kind === 'Switch') {
      return `The CA in ${place} was replaced by its successor. Clients that have only the old CA can no longer connect.`
    }
    if (step.kind !== 'Create' || step.reason === 'Missing') return []
    const why = step.reason === 'Expired' ? 'it has expired' : 'a new certificate is needed and ca.key is missing'
    return `The CA in ${place} was replaced, because ${why}. ${HAND_OUT}`
  })
  if (successor === undefined || retireAt === undefined) return messages
  const until = formatTimestamp(retireAt)
  return [`The CA in ${place} is being replaced. Both CAs are trusted until ${until}. ${HAND_OUT}`]
}
