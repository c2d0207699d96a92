/**
 * Webhooks for the kills. Each write of the load waits for two that are slow and sometimes hang until their timeout. Other writes wait
 * for one that never answers, and must never be stored.
 */
import { setTimeout as delay } from 'node:timers/promises'
import {
  configuration,
  MUTATING,
  rule,
  startWebhookServer,
  VALIDATING,
  type WebhookServer,
  webhookAt,
} from '../support/fakes/admission-server.ts'
import { seededRandom } from '../support/fixtures/seeded-random.ts'
import { StormClient } from './client.ts'

const SECRETS = '/api/v1/namespaces/default/secrets'
const STUCK_WRITES = 10
const HANGING_SHARE = 0.005

export class HangingWebhooks {
  readonly #server: WebhookServer

  constructor(server: WebhookServer) {
    this.#server = server
  }

  static async start(seed: number): Promise<HangingWebhooks> {
    const random = seededRandom(seed)
    const slow = () => (random() < HANGING_SHARE ? undefined : delay(random() * 5, { allowed: true }))
    return new HangingWebhooks(await startWebhookServer({ slow }))
  }

  get calls(): number {
    return this.#server.received.length
  }

  /** Stores the configurations if they are missing, and returns what is wrong with the stored objects. */
  async prepare(client: StormClient): Promise<string[]> {
    const slow = webhookAt(this.#server, 'slow', {
      rules: [rule('configmaps', '*')],
      timeoutSeconds: 1,
      failurePolicy: 'Ignore',
    })
    const hang = webhookAt(this.#server, 'hang', { rules: [rule('secrets', 'CREATE')], timeoutSeconds: 30 })
    const replies = [
      await client.send('POST', MUTATING, { body: JSON.stringify(configuration('Mutating', 'storm', [slow])) }),
      await client.send('POST', VALIDATING, {
        body: JSON.stringify(configuration('Validating', 'storm', [slow, hang])),
      }),
    ]
    const { items } = await client.list(SECRETS)
    return [
      ...replies
        .filter(({ status }) => status !== 201 && status !== 409)
        .map(({ text }) => `a webhook was not stored: ${text}`),
      ...items.map(({ metadata }) => `the Secret ${metadata.name} was stored although its webhook never answered`),
    ]
  }

  /** Starts writes that hang. Resolves when the server is gone, or has refused them all. */
  async stick(url: string, ca: string): Promise<void> {
    const body = JSON.stringify({ metadata: { generateName: 'stuck-' } })
    const clients = Array.from({ length: STUCK_WRITES }, () => new StormClient(url, ca))
    await Promise.allSettled(clients.map((client) => client.send('POST', SECRETS, { body })))
    await Promise.all(clients.map((client) => client.close()))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server[Symbol.asyncDispose]()
  }
}
