/** What earlier runs in this checkout leave for later ones. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Result } from './reporter.ts'
import type { ToolReasons } from './skips.ts'
import { ROOT } from './tiers.ts'

export interface Run {
  readonly results: readonly Result[]
  readonly missingTools: ToolReasons
  readonly seconds: number
}

const pathOf = (name: string): string => join(ROOT, '.cache', `${name}.json`)

function write(name: string, value: unknown): void {
  mkdirSync(join(ROOT, '.cache'), { recursive: true })
  writeFileSync(pathOf(name), JSON.stringify(value))
}

export const saveLastRun = (run: Run): void => write('last-run', run)

export const readLastRun = (): Run => JSON.parse(readFileSync(pathOf('last-run'), 'utf8'))

const readList = (name: string): string[] =>
  existsSync(pathOf(name)) ? JSON.parse(readFileSync(pathOf(name), 'utf8')) : []

/** The files and checks that failed, or that a run ended without, and that have not passed since. */
export const readFailed = (): string[] => [...readList('failed'), ...readList('unfinished')]

/** Call it before a run, because an interrupted stage reports nothing. */
export const saveUnfinished = (chosen: readonly string[]): void =>
  write('unfinished', [...new Set([...readList('unfinished'), ...chosen])])

export const saveFinished = (names: readonly string[]): void =>
  write(
    'unfinished',
    readList('unfinished').filter((name) => !names.includes(name)),
  )

/** `started` holds the files and checks of the run. A failure that belongs to none of them counts for all. */
export function saveFailed(results: readonly Result[], started: readonly string[]): void {
  const failed = new Set(readList('failed'))
  // The test that failed may be among the skipped ones.
  for (const { name, skipped } of results) if (skipped.length === 0) failed.delete(name)
  for (const { name } of results.filter(({ failures }) => failures.length > 0))
    for (const one of started.includes(name) ? [name] : started) failed.add(one)
  write('failed', [...failed])
}
