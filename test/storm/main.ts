/**
 * `npm run storm`: the embedded API server under kills, damaged files, readers that do not read and heavy requests. It starts
 * its servers itself, on this machine alone, and leaves nothing behind.
 *   --seed N     repeats what another run did, as far as processes allow (default: a new one, which is printed)
 *   --rounds N   how many kills, damaged files, ...; each part has its own default
 *   --only PART  kills, webhooks (kills while webhooks hang), damage, readers or heavy; may be given more than once
 * Exit code 1 when something was lost or a bound is broken.
 */

import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { createPki } from '../../src/embedded-kubernetes/control-plane/index.ts'
import { damage } from './damage.ts'
import { heavy } from './heavy.ts'
import { kills, killsWithWebhooks } from './kills.ts'
import type { Outcome, Part, Surroundings } from './part.ts'
import { readers } from './readers.ts'

const PARTS: ReadonlyMap<string, Part> = new Map([
  ['kills', kills],
  ['webhooks', killsWithWebhooks],
  ['damage', damage],
  ['readers', readers],
  ['heavy', heavy],
])
const MAX_SHOWN = 20

const say = (line: string): void => {
  process.stdout.write(`${line}\n`)
}

export async function main(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seed: { type: 'string' },
      rounds: { type: 'string' },
      only: { type: 'string', multiple: true },
    },
  })
  const names = values.only ?? [...PARTS.keys()]
  const unknown = names.find((name) => !PARTS.has(name))
  const seed = Number(values.seed ?? Date.now() % 1_000_000)
  const rounds = values.rounds === undefined ? {} : { rounds: Number(values.rounds) }
  if (unknown !== undefined || ![seed, rounds.rounds ?? 1].every((number) => Number.isSafeInteger(number))) {
    say(`usage: npm run storm -- [--seed N] [--rounds N] [--only ${[...PARTS.keys()].join('|')}]`)
    return 2
  }
  const folder = makeFolder()
  const pki = await createPki({ hosts: ['127.0.0.1'] })
  say(`seed ${seed}`)
  const outcomes: Outcome[] = []
  for (const name of names) outcomes.push(await run(name, { seed, ...rounds, pki, folder: join(folder, name), say }))
  return conclude(outcomes, `npm run storm -- --seed ${seed} ${args.filter((_, at) => !isSeed(args, at)).join(' ')}`)
}

/** Creates a folder that is removed when the process exits, including on a signal. */
function makeFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'kobe-storm-'))
  process.on('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }))
  for (const [signal, code] of [
    ['SIGINT', 130],
    ['SIGTERM', 143],
    ['SIGHUP', 129],
  ] as const)
    process.on(signal, () => process.exit(code))
  return folder
}

async function run(name: string, surroundings: Surroundings): Promise<Outcome> {
  mkdirSync(surroundings.folder)
  const began = performance.now()
  const outcome = await (PARTS.get(name) as Part)(surroundings)
  const seconds = Math.round((performance.now() - began) / 1000)
  say(`${name.padEnd(8)} ${outcome.summary}; ${seconds} s`)
  for (const sentence of outcome.wrong.slice(0, MAX_SHOWN)) say(`  WRONG ${sentence}`)
  if (outcome.wrong.length > MAX_SHOWN) say(`  ... and ${outcome.wrong.length - MAX_SHOWN} more`)
  rmSync(surroundings.folder, { recursive: true, force: true })
  return outcome
}

function conclude(outcomes: readonly Outcome[], again: string): number {
  const wrong = outcomes.reduce((sum, outcome) => sum + outcome.wrong.length, 0)
  const peak = Math.max(...outcomes.map(({ peakMiB }) => peakMiB))
  say(`\n${wrong === 0 ? 'nothing wrong' : `${wrong} wrong`}, peak memory of a server ${Math.round(peak)} MiB`)
  if (wrong > 0) say(`again: ${again.trim()}`)
  return wrong === 0 ? 0 : 1
}

const isSeed = (args: readonly string[], at: number): boolean => args[at] === '--seed' || args[at - 1] === '--seed'
