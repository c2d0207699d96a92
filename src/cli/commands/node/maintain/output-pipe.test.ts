import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { afterEach, expect, it, vi } from 'vitest'
import { createLineFeed } from './line-feed.ts'
import { openOutputPipe } from './output-pipe.ts'

afterEach(() => vi.unstubAllEnvs())

function recorder() {
  const seen: (string | number)[] = []
  const reader = {
    behind: false,
    lines: (lines: readonly string[]) => seen.push(...lines),
    omitted: (bytes: number) => seen.push(bytes),
    isBehind: () => reader.behind,
  }
  return { seen, reader }
}

async function outputOf(script: string) {
  const { seen, reader } = recorder()
  const pipe = await openOutputPipe(reader)
  await once(spawn('/bin/sh', ['-c', script], { stdio: ['ignore', pipe.input, pipe.input] }), 'exit')
  await pipe.close()
  return seen
}

it('passes on all lines, also around a write to /dev/stderr and without a temporary folder', async () => {
  vi.stubEnv('TMPDIR', '/no/such/folder')
  const numbers = Array.from({ length: 50_000 }, (_, index) => String(index + 1))
  const seen = await outputOf('echo one >&2; echo two >/dev/stderr; seq 50000; printf end')
  expect(seen).toEqual(['one', 'two', ...numbers, 'end'])
})

it('passes on the lines without any program on the PATH', async () => {
  vi.stubEnv('PATH', '/no/such/folder')
  expect(await outputOf('echo one; echo two >&2')).toEqual(['one', 'two'])
})

it('passes on whole lines without colours', () => {
  const { seen, reader } = recorder()
  const feed = createLineFeed(reader, { monotonic: () => 0 })
  for (const byte of Buffer.from('\u001b[32mgrün\u001b[0m\r\n50%\r100%\n')) feed.write(Buffer.of(byte))
  expect(seen).toEqual(['grün', '50%', '100%'])
})

it('keeps only the latest output while the reader is behind, and says how much is missing', () => {
  const { seen, reader } = recorder()
  const feed = createLineFeed(reader, { monotonic: () => 0 })
  feed.write(Buffer.from('first\n'))
  reader.behind = true
  feed.write(Buffer.from(`${'x'.repeat(99_999)}\nlast\n`))
  feed.catchUp()
  expect(seen).toEqual(['first'])
  reader.behind = false
  feed.catchUp()
  expect(seen).toEqual(['first', 100_000, 'last'])
})

it('slows a command down by ten seconds, and after that by a tenth at most', () => {
  let now = 0
  let readingMs = 0
  const lines = (): void => {
    now += 50
    readingMs += 50
  }
  const feed = createLineFeed({ lines }, { monotonic: () => now })
  for (; now < 100_000; now += 1) feed.write(Buffer.from('line\n'))
  expect(readingMs).toBeGreaterThan(10_000)
  expect(readingMs).toBeLessThan(20_100)
})
