/** How long tests take. Every run writes its times, and `npm run test:record` copies them into the record that orders the files. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ROOT } from './tiers.ts'

type Seconds = Record<string, number>

export interface Times {
  /** Only stages that ran whole. */
  readonly stages: Seconds
  /** Downloads and builds. */
  readonly tools: Seconds
  /** Only files whose tests all passed. */
  readonly files: Seconds
}

export const RECORD = join(import.meta.dirname, 'times.json')
export const MEASURED = join(ROOT, '.cache', 'times.json')

/** A new file starts before the short ones, in case it is long. */
const UNKNOWN_SECONDS = 30

export const noTimes = (): Times => ({ stages: {}, tools: {}, files: {} })

export const readTimes = (path: string): Times =>
  existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : noTimes()

/** Keeps the earlier times of what did not run, except for files that are gone. */
export function addTimes(path: string, times: Times): void {
  const earlier = readTimes(path)
  const merged = (part: keyof Times): Seconds =>
    Object.fromEntries(
      Object.entries({ ...earlier[part], ...times[part] })
        .filter(([name]) => part !== 'files' || existsSync(join(ROOT, name)))
        .map(([name, seconds]) => [name, Math.round(seconds)] as const)
        .sort(([a], [b]) => (a < b ? -1 : 1)),
    )
  const all: Times = { stages: merged('stages'), tools: merged('tools'), files: merged('files') }
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, `${JSON.stringify(all, null, 2)}\n`)
}

/** In this order, no worker is left with a long file when the others have finished. */
export const longestFirst =
  ({ files }: Times) =>
  (a: string, b: string): number =>
    (files[b] ?? UNKNOWN_SECONDS) - (files[a] ?? UNKNOWN_SECONDS)
