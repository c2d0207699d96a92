/** Repeats `kill -9` under load on one storage file. Acknowledged writes must survive, and watches must resume without a gap. */

import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { ConfigMap } from '../../src/api/builtin/core.ts'
import type { Pki } from '../../src/embedded-kubernetes/control-plane/index.ts'
import { seededRandom } from '../support/fixtures/seeded-random.ts'
import { eventually } from '../support/run.ts'
import { StormClient } from './client.ts'
import type { Defect } from './defects.ts'
import { Follower } from './follower.ts'
import { HangingWebhooks } from './hanging-webhooks.ts'
import { dataOf, Ledger } from './ledger.ts'
import { startLoad } from './load.ts'
import type { Outcome, Surroundings } from './part.ts'
import { ServerProcess } from './server.ts'
import { OBJECTS } from './writer.ts'

export interface KillsOptions {
  readonly seed: number
  readonly rounds: number
  readonly pki: Pki
  /** An empty folder for the storage file. */
  readonly folder: string
  readonly defect?: Defect
  readonly webhooks?: HangingWebhooks
}

export interface KillsReport {
  kills: number
  acknowledged: number
  unanswered: number
  /** The number of watches that resumed, and the number that had to start over. */
  resumed: number
  relisted: number
  peakMiB: number
  /** One sentence for each problem. It is empty if nothing was lost. */
  readonly wrong: string[]
}

const USUAL_ROUNDS = 50
const WEBHOOK_ROUNDS = 15
const SELECTION = 'labelSelector=half'
const MAX_WRITES = 400
/** Roughly how long a start takes on a quiet machine. */
const START_MS = 500
const TOLD_WITHIN_MS = 30_000

export async function kills({ rounds = USUAL_ROUNDS, ...surroundings }: Surroundings): Promise<Outcome> {
  return outcomeOf(await runKills({ ...surroundings, rounds }))
}

export async function killsWithWebhooks({ rounds = WEBHOOK_ROUNDS, ...surroundings }: Surroundings): Promise<Outcome> {
  await using webhooks = await HangingWebhooks.start(surroundings.seed)
  const outcome = outcomeOf(await runKills({ ...surroundings, rounds, webhooks }))
  const uncalled = webhooks.calls === 0 ? ['no webhook was called'] : []
  return { ...outcome, summary: `${webhooks.calls} calls, ${outcome.summary}`, wrong: [...outcome.wrong, ...uncalled] }
}

function outcomeOf(report: KillsReport): Outcome {
  const { acknowledged, unanswered, resumed, relisted, wrong, peakMiB } = report
  const lost = `${wrong.length === 0 ? '0' : `at least ${wrong.length}`} lost`
  const watches = `watches went on ${resumed} times and began anew ${relisted} times`
  const summary = `${report.kills} kills, ${acknowledged} writes acknowledged, ${unanswered} without an answer, ${lost}; ${watches}`
  return { summary, wrong, peakMiB }
}

/** Stops after the first round that loses data, because later rounds would only report the same loss. */
export async function runKills(options: KillsOptions): Promise<KillsReport> {
  const kills = new Kills(options)
  for (let round = 1; round <= options.rounds && !kills.hasLost; round += 1) await kills.round(round)
  return await kills.finish()
}

class Kills {
  readonly #options: KillsOptions
  readonly #random: () => number
  readonly #ledger = new Ledger()
  readonly #followers: readonly Follower[]
  readonly #report: KillsReport = {
    kills: 0,
    acknowledged: 0,
    unanswered: 0,
    resumed: 0,
    relisted: 0,
    peakMiB: 0,
    wrong: [],
  }

  constructor(options: KillsOptions) {
    this.#options = options
    this.#random = seededRandom(options.seed)
    const shared = { path: OBJECTS, ledger: this.#ledger, random: this.#random }
    const selects = ({ metadata }: ConfigMap) => metadata.labels?.['half'] === 'left'
    this.#followers = [
      new Follower({ ...shared, name: 'a watch of all', query: SELECTION }),
      new Follower({ ...shared, name: 'a watch of half', query: `${SELECTION}%3Dleft`, selects }),
    ]
  }

  get hasLost(): boolean {
    return this.#report.wrong.length > 0
  }

  async round(round: number): Promise<void> {
    // Some servers are killed during startup, with the file half recovered.
    if (round % 5 === 0) await this.#killEarly()
    await this.#live(`${round}`, (client, url) => this.#use(round, client, url))
  }

  async finish(): Promise<KillsReport> {
    await this.#live('last', () => Promise.resolve())
    const report = this.#report
    for (const { resumed, relisted } of this.#followers) {
      report.resumed += resumed
      report.relisted += relisted
    }
    return report
  }

  async #killEarly(): Promise<void> {
    // A server that was faster than the kill does not count, and the next one gets less time.
    for (let delayMs = this.#random() * START_MS, isOpen = true; isOpen; delayMs /= 2) {
      const server = new ServerProcess()
      const opening = await Promise.race([server.open(this.#serverOptions()), delay(delayMs)])
      if (opening && 'refused' in opening) this.#report.wrong.push(`an early start failed: ${opening.refused}`)
      isOpen = opening !== undefined && 'url' in opening
      await this.#kill(server)
    }
  }

  async #kill(server: ServerProcess): Promise<void> {
    this.#report.peakMiB = Math.max(this.#report.peakMiB, server.memory().peak)
    await server.kill()
    this.#report.kills += 1
  }

  #serverOptions() {
    const { pki, folder, defect } = this.#options
    const storage = { type: 'sqlite', path: join(folder, 'storm.db') } as const
    return { pki, storage, ...(defect === undefined ? {} : { defect }) }
  }

  /** Runs one server: checks the data left by the previous one, uses the server, then kills it. */
  async #live(name: string, use: (client: StormClient, url: string) => Promise<unknown>): Promise<void> {
    const server = new ServerProcess()
    const opening = await server.open(this.#serverOptions())
    if ('refused' in opening) {
      this.#report.wrong.push(`start ${name} failed: ${opening.refused} (${opening.code})`)
      return await server.kill()
    }
    // A kill loses no acknowledged write, so a report at the start is a false alarm.
    this.#report.wrong.push(...server.reported)
    const clients = [this.#options.pki, ...this.#followers].map(
      () => new StormClient(opening.url, this.#options.pki.caCert),
    )
    const [client, ...others] = clients as [StormClient, ...StormClient[]]
    await this.#judge(client)
    const { webhooks, pki } = this.#options
    this.#report.wrong.push(...((await webhooks?.prepare(client)) ?? []))
    const stuck = webhooks?.stick(opening.url, pki.caCert)
    const following = this.#followers.map((follower, index) => follower.follow(others[index] as StormClient))
    await this.#compare(client, name)
    await use(client, opening.url)
    await this.#kill(server)
    await Promise.all([...following, stuck])
    await Promise.all(clients.map((one) => one.close()))
  }

  /** Writes until it is time for the kill. */
  async #use(round: number, client: StormClient, url: string): Promise<void> {
    const load = startLoad({
      name: `${round}`,
      url,
      ca: this.#options.pki.caCert,
      ledger: this.#ledger,
      random: this.#random,
      enough: 1 + Math.floor(this.#random() * MAX_WRITES),
      onWrong: (sentence) => this.#report.wrong.push(sentence),
    })
    await load.enough
    if (round % 3 === 0) {
      // Once the writes have stopped and the followers have caught up, a watch must be able to resume after the kill.
      await load.stop()
      await this.#compare(client, `${round}-calm`)
    } else await delay(this.#random() * 5)
    this.#report.acknowledged += load.acknowledged()
  }

  async #judge(client: StormClient): Promise<void> {
    const { wrong } = this.#report
    this.#report.unanswered += this.#ledger.unanswered
    for (const follower of this.#followers) wrong.push(...follower.judge())
    const { items, revision } = await client.list(`${OBJECTS}?${SELECTION}`)
    wrong.push(...this.#ledger.judge(items, revision))
  }

  /** While nobody writes, every follower must converge on the server's state. */
  async #compare(client: StormClient, name: string): Promise<void> {
    const { wrong } = this.#report
    const behind = () => this.#followers.filter(({ revision }) => revision < this.#ledger.revision)
    await this.#mark(client, name)
    try {
      await eventually('followers', TOLD_WITHIN_MS, async () => behind().length === 0)
    } catch {
      wrong.push(`${behind().length} watches were not told of the last write before ${name}`)
    }
    const { items } = await client.list(`${OBJECTS}?${SELECTION}`)
    for (const follower of this.#followers) wrong.push(...follower.compare(items))
  }

  /** Makes a final write that every follower must receive. */
  async #mark(client: StormClient, name: string): Promise<void> {
    const object = { metadata: { name: `marker-${name}`, labels: { half: 'left' } }, data: dataOf({ whole: name }) }
    const { status, text } = await client.send('POST', OBJECTS, { body: JSON.stringify(object) })
    if (status === 201) this.#ledger.see(JSON.parse(text) as ConfigMap)
    else this.#report.wrong.push(`marker ${name} was answered ${status}: ${text.slice(0, 200)}`)
  }
}
