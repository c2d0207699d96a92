/** Sends PUTs of every built-in kind whose name, UID or resourceVersion does not fit what is stored. */
import { type Outcomes, refusalOf } from '../outcomes.ts'
import type { Transport } from '../transport.ts'
import { masked, storeAll } from './survey.ts'

export async function surveyPreconditions(transport: Transport): Promise<Outcomes> {
  const outcomes: Outcomes = {}
  // The recorded release does not serve these yet.
  const subjects = await storeAll(transport, (kind) => !kind.startsWith('MutatingAdmissionPolicy'))
  for (const { path, definition } of new Map(subjects.map((one) => [one.definition, one])).values()) {
    const stored = JSON.parse((await transport.send({ method: 'GET', path })).text)
    const put = async (title: string, to: string, change: object): Promise<void> => {
      const body = JSON.stringify({ ...stored, metadata: { ...stored.metadata, ...change } })
      const answer = await transport.send({ method: 'PUT', path: to, body })
      const outcome = answer.status < 300 ? String(answer.status) : masked(refusalOf(answer))
      outcomes[`${stored.apiVersion} ${stored.kind}: ${title}`] = outcome
    }
    await put('another UID', path, { uid: 'other' })
    await put('no resourceVersion', path, { resourceVersion: undefined })
    // The copy of a Service needs its addresses.
    if (stored.kind === 'Service') await transport.send({ method: 'DELETE', path })
    const [absent, name] = [`${path}0`, `${stored.metadata.name}0`]
    await put('absent', absent, { name })
    if (definition.subresources.status) await put('absent, status', `${absent}/status`, { name })
    await put('absent, another name', absent, { name: 'other', uid: undefined })
    await put('absent, no UID', absent, { name, uid: undefined })
  }
  return outcomes
}
