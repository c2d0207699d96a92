import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { readScripts } from './scripts.ts'

const dir = mkdtempSync(join(tmpdir(), 'kobe-scripts-'))
afterAll(() => rmSync(dir, { recursive: true }))
const write = (name: string, text: string | Buffer) => writeFileSync(join(dir, name), text, { mode: 0o700 })
for (const name of ['patch.sh', 'patch.py', 'a.yml', 'b.yml', 'hosts.yml', 'pipefail', 'key'])
  write(name, `# ${name}\n`)
write('binary', Buffer.from([0x7f, 0x45, 0x4c, 0x46, 2, 1, 1, 0, 0]))

test.each([
  ['./patch.sh {node} key', ['./patch.sh']],
  ['./binary patch.sh', []],
  ['sh patch.sh key', ['patch.sh']],
  ['/bin/bash -euo pipefail patch.sh -c key', ['patch.sh']],
  ['bash -ec patch.sh', []],
  ['sh {node}.sh', []],
  ['python3.15 -u -W key patch.py key', ['patch.py']],
  ['python3 -m patch.py', []],
  ['ansible-playbook -bi hosts.yml a.yml --private-key key --limit={node} --check b.yml', ['a.yml', 'b.yml']],
])('the scripts of %s are %j', (line, files) => {
  expect(readScripts(line.split(' '), dir).files).toEqual(files)
})

test('line endings and a byte order mark are no edit, and an edit is not forgotten', () => {
  write('edited.sh', 'a\nb\n')
  const first = readScripts(['sh', 'edited.sh'], dir)
  const seenAfter = (text: string | Buffer) => {
    write('edited.sh', text)
    return [first.edited(), readScripts(['sh', 'edited.sh'], dir).content === first.content]
  }
  expect(seenAfter('\uFEFFa\r\nb\r\n')).toEqual([undefined, true])
  expect(seenAfter(Buffer.from('\uFEFFa\nb\n', 'utf16le'))).toEqual([undefined, true])
  expect(seenAfter('a\nc\n')).toEqual(['edited.sh', false])
  expect(seenAfter('a\nb\n')).toEqual(['edited.sh', true])
})
