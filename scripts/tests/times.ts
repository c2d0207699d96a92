/** How long tests take. Every run writes its times, and `npm run test:record` scales them into the record for the order and the budget. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ROOT } from './tiers.ts'

export interface Times {
  /** Seconds, only of stages that ran whole. */
  readonly stages: Record<string, number>
  /** Seconds of downloads and builds. */
  readonly tools: Record<string, number>
  /** Only files whose tests all passed. */
  readonly files: Record<string, readonly [wallSeconds: number, cpuSeconds?: number]>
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
  const merged = (part: keyof Times): [string, unknown][] =>
    Object.entries({ ...earlier[part], ...times[part] })
      .filter(([name]) => part !== 'files' || existsSync(join(ROOT, name)))
      .sort(([a], [b]) => (a < b ? -1 : 1))
  const all = Object.fromEntries(
    (['stages', 'tools', 'files'] as const).map((part) => [part, Object.fromEntries(merged(part))]),
  )
  const text = JSON.stringify(all, (_, value) => (typeof value === 'number' ? Number(value.toFixed(1)) : value), 2)
  mkdirSync(dirname(path), { recursive: true })
  // One line for each file, as the formatter writes it.
  writeFileSync(path, `${text.replace(/\[\s+([^\]]*?)\s+\]/g, (_, list) => `[${list.replace(/\s+/g, ' ')}]`)}\n`)
}

/**
 * Converts times to those of the reference machine. Only processor time depends on the machine, so a file keeps the part of its wall
 * time that it waited. Stages and tools have no processor time, and keep theirs.
 */
export function scaleTimes(times: Times, speed: number): Times {
  const files = Object.entries(times.files).map(([name, [wall, cpu = 0]]) => {
    const computed = Math.min(wall, cpu)
    return [name, [wall - computed + computed * speed, cpu * speed]]
  })
  return { ...times, files: Object.fromEntries(files) }
}

const secondsOf = ({ files }: Times, file: string): number => files[file]?.[0] ?? UNKNOWN_SECONDS

/** In this order, no worker is left with a long file when the others have finished. */
export const longestFirst =
  (times: Times) =>
  (a: string, b: string): number =>
    secondsOf(times, b) - secondsOf(times, a)

/** Splits files into shards of about equal time. */
export function splitIntoShards(files: readonly string[], count: number, times: Times): string[][] {
  const shards = Array.from({ length: count }, () => ({ seconds: 0, files: [] as string[] }))
  for (const file of files.toSorted(longestFirst(times))) {
    const shortest = shards.reduce((a, b) => (b.seconds < a.seconds ? b : a))
    shortest.files.push(file)
    shortest.seconds += secondsOf(times, file)
  }
  return shards.map(({ files }) => files)
}
