/** Writes continuously over one keep-alive connection, like one of several users who change the same objects. */
import type { ConfigMap } from '../../src/api/builtin/core.ts'
import type { Method, Reply, Sent, StormClient } from './client.ts'
import { type Attempt, dataOf, type Ledger } from './ledger.ts'

export const OBJECTS = '/api/v1/namespaces/default/configmaps'
const NAMES = 60
const MERGE_PATCH = { 'content-type': 'application/merge-patch+json' }

export interface WriterOptions {
  readonly client: StormClient
  readonly ledger: Ledger
  readonly random: () => number
  /** The prefix of the mark of each of its writes. */
  readonly name: string
  readonly onAcknowledged: () => void
  /** Called for a response that no server should send. */
  readonly onWrong: (sentence: string) => void
}

export class Writer {
  readonly #options: WriterOptions
  #stopped = false
  #writes = 0

  constructor(options: WriterOptions) {
    this.#options = options
  }

  /** Stops after the write in flight. */
  stop(): void {
    this.#stopped = true
  }

  /** Writes until it is stopped or a request gets no response. */
  async run(): Promise<void> {
    const { client, ledger } = this.#options
    try {
      while (!this.#stopped) {
        const attempt = this.#choose()
        const [method, path, sent] = render(attempt, ledger.known(attempt.name), this.#options.random)
        ledger.begin(attempt)
        const reply = await client.send(method, path, sent)
        ledger.settle(attempt)
        await this.#note(attempt, reply)
      }
    } catch {
      // The server died before it responded, so the ledger keeps the attempt as unsettled.
    }
  }

  #choose(): Attempt {
    const { random, name: writer, ledger } = this.#options
    this.#writes += 1
    const mark = `${writer}-${this.#writes}`
    const name = `object-${Math.floor(random() * NAMES)}`
    const uid = ledger.known(name)?.metadata.uid
    if (uid === undefined) return { kind: 'create', name, mark }
    const dice = random()
    return { kind: dice < 0.45 ? 'update' : dice < 0.75 ? 'patch' : 'delete', name, mark, uid }
  }

  async #note({ kind, name, mark, uid }: Attempt, { status, text }: Reply): Promise<void> {
    const { client, ledger, onAcknowledged, onWrong } = this.#options
    // A patch with the UID of a deleted object of the same name is refused as a change of an immutable field.
    const isNamesake =
      kind === 'patch' && status === 422 && JSON.parse(text).details?.causes?.[0]?.field === 'metadata.uid'
    if (status === 404 || status === 409 || isNamesake) {
      // Another writer won the race.
      const now = await client.send('GET', `${OBJECTS}/${name}`)
      if (now.status === 200) ledger.see(JSON.parse(now.text) as ConfigMap)
    } else if (status >= 300) {
      onWrong(`${kind} ${mark} of ${name} was answered ${status}: ${text.slice(0, 200)}`)
    } else {
      if (kind === 'delete') ledger.seeDeleted(uid ?? '')
      else ledger.see(JSON.parse(text) as ConfigMap)
      onAcknowledged()
    }
  }
}

function render(
  { kind, name, mark, uid }: Attempt,
  known: ConfigMap | undefined,
  random: () => number,
): [Method, string, Sent] {
  const path = `${OBJECTS}/${name}`
  const resourceVersion = known?.metadata.resourceVersion
  // Half of the writes are conditional on the resourceVersion that the writer knows.
  const fence = random() < 0.5 ? { resourceVersion } : {}
  const labels = { half: random() < 0.5 ? 'left' : 'right' }
  const whole = { metadata: { name, uid, labels, ...fence }, data: dataOf({ whole: mark }) }
  switch (kind) {
    case 'create':
      return ['POST', OBJECTS, { body: JSON.stringify({ ...whole, metadata: { name, labels } }) }]
    case 'update':
      return ['PUT', path, { body: JSON.stringify(whole) }]
    case 'patch': {
      const { patch, patchText } = dataOf({ whole: '', patch: mark })
      const body = { metadata: { uid, labels, ...fence }, data: { patch, patchText } }
      return ['PATCH', path, { body: JSON.stringify(body), headers: MERGE_PATCH }]
    }
    case 'delete':
      return ['DELETE', path, { body: JSON.stringify({ preconditions: { uid, ...fence } }) }]
  }
}
