import { ftruncateSync, writeSync } from 'node:fs'
import { expect, it } from 'vitest'
import { openOutputFile } from './output-file.ts'

it('passes on whole lines without colours, also after a truncation and at the end of a flood', () => {
  const lines: string[] = []
  const file = openOutputFile((line) => lines.push(line))
  for (const byte of Buffer.from('\u001b[32mgrün\u001b[0m\r\n50%\r100%\n')) {
    writeSync(file.fd, Buffer.of(byte))
    file.read()
  }
  ftruncateSync(file.fd)
  const flood = Array.from({ length: 1_000 }, (_, index) => String(index).padEnd(1_000, '.'))
  writeSync(file.fd, flood.join('\n'))
  file.close()
  expect(lines).toEqual(['grün', '50%', '100%', ...flood])
})
