import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { expect, test } from 'vitest'
import { fullName } from '../base/image-name.ts'
import { collectNames } from './archive-names.ts'

async function namesOf(files: Record<string, unknown>, chunkBytes: number): Promise<string[]> {
  const dir = mkdtempSync(join(tmpdir(), 'kobe-names-'))
  const contents = Object.entries({ layer: 'x'.repeat(3000), empty: '', ...files })
  for (const [name, content] of contents)
    writeFileSync(join(dir, name), typeof content === 'string' ? content : JSON.stringify(content))
  const archive = execFileSync('tar', ['-C', dir, '-cf', '-', ...contents.map(([name]) => `./${name}`)])
  rmSync(dir, { recursive: true })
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
  for (const chunkBytes of [7, 512, 1 << 16]) expect(await namesOf(files, chunkBytes)).toEqual(names)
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
