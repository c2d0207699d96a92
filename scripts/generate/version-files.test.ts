import { globSync } from 'node:fs'
import { expect, test } from 'vitest'
import { ROOT, readFromRoot } from './generated-files.ts'
import { versionFiles, withVersion } from './version-files.ts'

const page = (version: string) => `
Install ./kobe-${version}.tgz or kobe-client-${version}.tgz, and read kobe-${version}.cdx.json.
kobe-image-${version}.tar holds localhost/kobe:${version}. Push "$KOBE_IMAGE:${version}" for helm-chart-${version}.tgz.
Kobe 0.3.0 wrote kobe-ci-12345678.yaml and kobe-backup.tgz, and ran busybox:1.35.`

test.each([
  ['0.3.0', '0.10.0-rc.1'],
  ['0.10.0-rc.1', '1.0.0'],
])('from %s to %s, only the files and images of the release change', (from, to) => {
  expect(withVersion(page(from), to)).toBe(page(to))
})

test('every page that names a file or an image of the release gets the version', async () => {
  const pages = globSync(['*.md', 'docs/**/*.md'], { cwd: ROOT })
  const versioned = pages.filter((path) => withVersion(readFromRoot(path), 'other') !== readFromRoot(path))
  const written = [...(await versionFiles.run()).keys()].filter((path) => path.endsWith('.md'))
  expect(written.sort()).toEqual(versioned.sort())
})
