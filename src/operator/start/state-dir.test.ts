import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { createPki } from '../../pki/index.ts'
import { gitWarning, openStateDir, removeStateDir } from './state-dir.ts'

function put(root: string, files: Record<string, string>): string {
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), text)
  }
  return root
}

function folderWith(files: Record<string, string>): string {
  const root = mkdtempSync(join(tmpdir(), 'kobe-state-'))
  onTestFinished(() => rmSync(root, { recursive: true, force: true }))
  return put(root, files)
}

const MEMBER = '{"schema":1,"uid":"u","isolation":"process","everReady":false}'
const caOf = async (commonName: string) => (await createPki({ commonName, hosts: [] })).caCert

describe("a directory that is not Kobe's", () => {
  test('serves an operator with a provided certificate, and is not claimed by it', () => {
    const root = folderWith({ 'tls/tls.key': 'key' })
    expect(openStateDir(root, { onlyAdds: true }).path).toBe(root)
    expect(() => openStateDir(root)).toThrow('is not a state directory of Kobe')
  })

  test.each(['tls/prod.key', 'host/a', 'members/a/member.json', 'diagnostics/a', 'settings.json', 'up.json'])(
    'is refused and left unchanged if it holds %s',
    (file) => {
      const root = folderWith({ [file]: '{"storage":"s3"}' })
      const [entry] = file.split('/')
      expect(() => openStateDir(root)).toThrow(`overwrite or delete ${entry} in it`)
      expect(readdirSync(root)).toEqual([entry])
    },
  )

  test("is refused if it holds the user's CA", async () => {
    const root = folderWith({ 'tls/ca.crt': await caOf('company') })
    expect(() => openStateDir(root)).toThrow('not a state directory of Kobe')
  })

  test("is claimed if no name is taken, and a purge leaves the user's files", () => {
    const root = folderWith({ 'notes.txt': 'mine', 'operator.log': '' })
    openStateDir(root)
    put(root, { 'settings.json': 'damaged', 'tls/ca.key': 'k', 'tls/ca.key.0a1b2c3d.tmp': 'k', 'tls/my.key': 'mine' })
    removeStateDir(openStateDir(root))
    expect(readdirSync(root, { recursive: true }).sort()).toEqual(['notes.txt', 'tls', 'tls/my.key'])
  })
})

test.each<[string, () => string | Promise<string>]>([
  ['.gitignore', () => '# Created by Kobe\n*\n'],
  ['up.json', () => '{"pid":1,"startTime":"2"}'],
  ['settings.json', () => '{"storage":"sqlite","seeded":true,"hostPort":1,"httpsPort":2,"httpPort":3}'],
  ['host/member.json', () => MEMBER],
  ['members/b/member.json', () => MEMBER],
  ['tls/ca.crt', () => caOf('kobe')],
  ['tls/serving.crt', async () => (await createPki({ hosts: ['127.0.0.1', 'localhost'] })).servingCert],
])('state of an earlier release opens and is purged if only %s is intact', async (file, content) => {
  const root = folderWith({ 'members/a/member.json': 'damaged', [file]: await content() })
  removeStateDir(openStateDir(root))
  expect(existsSync(root)).toBe(false)
})

describe('git', () => {
  test("ignores Kobe's entries in an existing directory, and none of the user's", () => {
    const root = folderWith({ 'notes.txt': 'mine' })
    expect(gitWarning(openStateDir(root))).toBeUndefined()
    put(root, { 'tls/ca.key': 'k', 'host.kubeconfig': 'k', 'client.json': 'k', 'members/a/key': 'k' })
    const git = (...args: string[]) => execFileSync('git', args, { cwd: root, encoding: 'utf8', stdio: 'pipe' })
    git('init')
    expect(git('ls-files', '--others', '--exclude-per-directory=.gitignore')).toBe('.gitignore\nnotes.txt\n')
  })

  test("the user's .gitignore is left alone, and a warning names the lines that it lacks", () => {
    const root = folderWith({ '.gitignore': 'host\n' })
    const dir = openStateDir(root)
    const [, missing = ''] = gitWarning(dir)?.split('.gitignore: ') ?? []
    expect(missing).toContain('/members /tls /host.kubeconfig')
    expect(readFileSync(join(root, '.gitignore'), 'utf8')).toBe('host\n')
    put(root, { '.gitignore': `host\n${missing.replaceAll(' ', '\n')}` })
    expect(gitWarning(dir)).toBeUndefined()
    removeStateDir(dir)
    expect(readdirSync(root)).toEqual(['.gitignore'])
  })
})
