/** `kill -9` under load, again and again on one file: what was acknowledged is there, and watches go on without a gap. */
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { ConfigMap } from '../../src/api/builtin/core.ts'
import type { Pki } from '../../src/control-plane/index.ts'
import { eventually } from '../support/run.ts'
import { seededRandom } from '../support/seeded-random.ts'
import { StormClient } from './client.ts'
import type { Defect } from './defects.ts'
import { Follower } from './follower.ts'
import { dataOf, Ledger } from './ledger.ts'
import { startLoad } from './load.ts'
import type { Outcome, Surroundings } from './part.ts'
import { ServerProcess } from './server.ts'
import { OBJECTS } from './writer.ts'

export interface KillsOptions {
  readonly seed: number
  readonly rounds: number
  readonly pki: Pki
  /** For the file; an empty one. */
  readonly folder: string
  readonly defect?: Defect
}

export interface KillsReport {
  kills: number
  acknowledged: number
  unanswered: number
  /** Watches that went on from where they were, and that had to begin anew. */
  resumed: number
  relisted: number
  peakMiB: number
  /** Sentences; empty: nothing was lost. */
  readonly wrong: string[]
}

const USUAL_ROUNDS = 50
const SELECTION = 'labelSelector=half'
const MOST_WRITES = 400
/** A start takes about as long on a calm machine. */
const START_MS = 500
const TOLD_WITHIN_MS = 30_000

export async function kills({ rounds = USUAL_ROUNDS, ...surroundings }: Surroundings): Promise<Outcome> {
  const report = await runKills({ ...surroundings, rounds })
  const { acknowledged, unanswered, resumed, relisted, wrong, peakMiB } = report
  const lost = `${wrong.length === 0 ? '0' : `at least ${wrong.length}`} lost`
  const watches = `watches went on ${resumed} times and began anew ${relisted} times`
  const summary = `${report.kills} kills, ${acknowledged} writes acknowledged, ${unanswered} without an answer, ${lost}; ${watches}`
  return { summary, wrong, peakMiB }
}

/** Ends after the round in which something was lost: what follows would be about the same loss. */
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
    // Some are killed while they start, with the file half recovered.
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
    const server = new ServerProcess()
    const opening = server.open(this.#serverOptions())
    await Promise.race([opening, delay(this.#random() * START_MS)])
    await this.#kill(server)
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

  /** One life of a server: what is there from before is judged, then it is used, then killed. */
  async #live(name: string, use: (client: StormClient, url: string) => Promise<unknown>): Promise<void> {
    const server = new ServerProcess()
    const opening = await server.open(this.#serverOptions())
    if ('refused' in opening) {
      this.#report.wrong.push(`start ${name} failed: ${opening.refused} (${opening.code})`)
      return await server.kill()
    }
    const clients = [this.#options.pki, ...this.#followers].map(
      () => new StormClient(opening.url, this.#options.pki.caCert),
    )
    const [client, ...others] = clients as [StormClient, ...StormClient[]]
    await this.#judge(client)
    const following = this.#followers.map((follower, index) => follower.follow(others[index] as StormClient))
    await this.#compare(client, name)
    await use(client, opening.url)
    await this.#kill(server)
    await Promise.all(following)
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
      enough: 1 + Math.floor(this.#random() * MOST_WRITES),
      onWrong: (sentence) => this.#report.wrong.push(sentence),
    })
    await load.enough
    if (round % 3 === 0) {
      // With all said and done, a watch must be able to go on after the kill.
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

  /** While nobody writes, whoever follows must come to hold what there is. */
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

  /** A last write that every follower must hear of. */
  async #mark(client: StormClient, name: string): Promise<void> {
    const object = { metadata: { name: `marker-${name}`, labels: { half: 'left' } }, data: dataOf({ whole: name }) }
    const { status, text } = await client.send('POST', OBJECTS, { body: JSON.stringify(object) })
    if (status === 201) this.#ledger.see(JSON.parse(text) as ConfigMap)
    else this.#report.wrong.push(`marker ${name} was answered ${status}: ${text.slice(0, 200)}`)
  }
}
