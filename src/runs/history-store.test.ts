import { randomBytes, randomInt } from 'node:crypto'
import { expect, test } from 'vitest'
import { createMemoryKube } from '../../test/support/fakes/memory-kube.ts'
import { CONFIG_MAPS } from '../api/builtin/core.ts'
import { formatTimestamp } from '../api/timestamp.ts'
import { DAY_MS } from '../base/day.ts'
import type { HistoryEntry } from '../core/maintain/receipts/history.ts'
import { addToHistory, HISTORY_OBJECT, packHistory, readHistory } from './history-store.ts'

const FIRST = Date.parse('2030-01-01T03:00:00Z')
const newName = (): string =>
  `ip-10-${randomInt(256)}-${randomInt(256)}-${randomInt(256)}.eu-central-1.compute.internal`

function nightOf(index: number, names: readonly string[]): HistoryEntry {
  const start = FIRST + index * DAY_MS
  const timeOf = (at: number): string => formatTimestamp(start + at * 100_000 + randomInt(100_000))
  const failed = { outcome: 'Failed', why: 'its command exited with 1' } as const
  return {
    ...{
      run: `maintain-${randomBytes(4).toString('hex')}`,
      command: 'maintain',
      change: 'os-updates',
      verdict: 'Failed',
    },
    ...{ startedAt: formatTimestamp(start), endedAt: timeOf(names.length), proof: 'Proven' },
    ...{ users: ['system:serviceaccount:kobe-maintain:kobe-maintain'], overrides: ['--max-failed 2'] },
    nodes: names.map((node, at) => ({
      node,
      time: timeOf(at),
      ...(randomInt(50) ? { outcome: 'Succeeded' } : failed),
    })),
  }
}

async function storing(runs: HistoryEntry[]) {
  const client = createMemoryKube()
  const binaryData = packHistory({ completeSince: formatTimestamp(FIRST), runs: runs.slice(0, -1) })
  await client.create(CONFIG_MAPS, { metadata: HISTORY_OBJECT, binaryData })
  await addToHistory(client, runs.at(-1)!)
  const bytes = JSON.stringify(await client.get(CONFIG_MAPS, HISTORY_OBJECT)).length
  return { bytes, history: (await readHistory(client))! }
}

test('a year in which 100 nodes are patched every night, and five are replaced, fits into 512 KiB', async () => {
  let names = Array.from({ length: 100 }, newName)
  const runs = Array.from({ length: 366 }, (_, index) => {
    names = [...names.slice(5), ...Array.from({ length: 5 }, newName)]
    return nightOf(index, names)
  })
  const { bytes, history } = await storing(runs)
  expect(bytes).toBeLessThan(512 * 1024)
  expect([history.completeSince, history.runs.length, history.runs[0]]).toEqual([formatTimestamp(FIRST), 366, runs[0]])
})

test('a history that outgrows its limit drops its oldest runs, and says since when it is complete', async () => {
  const runs = Array.from({ length: 40 }, (_, index) => nightOf(index, Array.from({ length: 2000 }, newName)))
  const { bytes, history } = await storing(runs)
  const dropped = runs.length - history.runs.length
  expect([bytes < 512 * 1024, dropped > 0]).toEqual([true, true])
  expect([history.completeSince, history.runs.at(-1)?.run]).toEqual([runs[dropped - 1]?.endedAt, runs.at(-1)?.run])
})

test('a damaged history is not overwritten', async () => {
  const client = createMemoryKube()
  await client.create(CONFIG_MAPS, { metadata: HISTORY_OBJECT, data: { note: 'edited' } })
  await expect(addToHistory(client, nightOf(0, ['a']))).rejects.toThrow('cannot be read')
  expect((await client.get(CONFIG_MAPS, HISTORY_OBJECT)).data).toEqual({ note: 'edited' })
})
