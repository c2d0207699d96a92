import { execFileSync } from 'node:child_process'
import { writeSync } from 'node:fs'
import { expect, it } from 'vitest'
import { openOutputFile } from './output-file.ts'

it('passes on whole lines without colours, also around a write to /dev/stderr and at the end of a flood', async () => {
  const lines: string[] = []
  const file = openOutputFile((line) => lines.push(line))
  for (const byte of Buffer.from('\u001b[32mgrün\u001b[0m\r\n50%\r100%\n')) {
    writeSync(file.fd, Buffer.of(byte))
    file.read()
  }
  execFileSync('sh', ['-c', 'echo one >&2; echo two >/dev/stderr'], { stdio: ['ignore', 'ignore', file.fd] })
  const flood = Array.from({ length: 1_000 }, (_, index) => String(index).padEnd(1_000, '.'))
  writeSync(file.fd, flood.join('\n'))
  await file.close()
  expect(lines).toEqual(['grün', '50%', '100%', 'one', 'two', ...flood])
})
