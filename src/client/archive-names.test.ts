import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { fullName } from '../base/image-name.ts'
import { collectNames } from './archive-names.ts'

function tarOf(files: Record<string, unknown>, ...options: string[]): Buffer {
  const dir = mkdtempSync(join(tmpdir(), 'kobe-names-'))
  const contents = Object.entries({ layer: 'x'.repeat(3000), empty: '', ...files })
  for (const [name, content] of contents)
    writeFileSync(join(dir, name), typeof content === 'string' ? content : JSON.stringify(content))
  const archive = execFileSync('tar', [...options, '-C', dir, '-cf', '-', ...contents.map(([name]) => `./${name}`)])
  rmSync(dir, { recursive: true })
  return archive
}

async function namesOf(archive: Buffer, chunkBytes: number): Promise<string[]> {
  async function* chunks() {
    for (let at = 0; at < archive.length; at += chunkBytes) yield archive.subarray(at, at + chunkBytes)
  }
  const names = new Set<string>()
  expect((await buffer(collectNames(chunks(), names))).equals(archive)).toBe(true)
  return [...names]
}

const oci = (annotations: object) => ({ 'index.json': { manifests: [{ annotations }] } })

test.each<[string, Record<string, unknown>, string[]]>([
  ['docker save by name', { 'manifest.json': [{ RepoTags: ['app:dev', 'app:1'] }] }, ['app:dev', 'app:1']],
  ['docker save by ID', { 'manifest.json': [{ RepoTags: null }] }, []],
  ['an OCI layout with a name', oci({ 'org.opencontainers.image.ref.name': 'app:dev' }), ['app:dev']],
  ['an OCI layout with only a tag', oci({ 'org.opencontainers.image.ref.name': 'dev' }), []],
  ['an export of containerd', oci({ 'io.containerd.image.name': 'a.test/app:1' }), ['a.test/app:1']],
  ['a damaged index', { 'index.json': '{' }, []],
])('the names in %s', async (_title, files, names) => {
  for (const chunkBytes of [7, 512, 1 << 16]) expect(await namesOf(tarOf(files), chunkBytes)).toEqual(names)
})

const APP = { 'manifest.json': [{ RepoTags: ['app:dev'] }], zeros: '\0'.repeat(4096), last: 'x' }

test.each([7, 512, 1 << 16])(
  'only zeros may follow the end of an archive, in chunks of %i bytes',
  async (chunkBytes) => {
    const followedBy = (rest: Buffer) => namesOf(Buffer.concat([tarOf(APP, '--format=pax'), rest]), chunkBytes)
    expect(await followedBy(Buffer.alloc(5_000))).toEqual(['app:dev'])
    for (const rest of [tarOf(APP), Buffer.from('\0\0x')])
      await expect(followedBy(rest)).rejects.toThrow('there is data after the end of the archive')
  },
)

test('the size in a PAX record counts, so that the zeros of a large layer are not taken for the end', async () => {
  const block = (text: string) => Buffer.concat([Buffer.from(text)], 512)
  const entry = (type: string, size: number) =>
    block(`${'layer'.padEnd(124, '\0')}${size.toString(8).padStart(11, '0').padEnd(32, '\0')}${type}`)
  const layer = [entry('x', 13), block('13 size=1024\n'), entry('0', 0), block(''), block('data')]
  expect(await namesOf(Buffer.concat([...layer, tarOf(APP)]), 512)).toEqual(['app:dev'])
})

test.each([
  ['app:dev', 'docker.io/library/app:dev'],
  ['team/app', 'docker.io/team/app:latest'],
  ['docker.io/app:1', 'docker.io/library/app:1'],
  ['localhost/app:1', 'localhost/app:1'],
  ['registry:5000/app', 'registry:5000/app:latest'],
])('a kubelet looks for %s under %s', (name, full) => {
  expect(fullName(name)).toBe(full)
})
