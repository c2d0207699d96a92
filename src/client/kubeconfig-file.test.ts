import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { parse } from 'yaml'
import { OWN_KUBECONFIGS } from '../../test/support/fixtures/own-kubeconfigs.ts'
import { decodeText } from '../base/text-encoding.ts'
import { renderLeaseKubeconfig } from '../http/leases/lease-kubeconfig.ts'
import { addLease, markOf, removeLease } from './kubeconfig-file.ts'
import { writeTemporary } from './temporary-kubeconfig.ts'

let dir: string
let path: string
beforeEach(() => {
  dir = fs.mkdtempSync(join(tmpdir(), 'kobe-kubeconfig-'))
  path = join(dir, 'config')
})
afterEach(() => fs.rmSync(dir, { recursive: true }))

function leaseOf(letter: string) {
  const id = `lease-${letter.repeat(12)}`
  const fields = { leaseName: id, clusterName: 'pool-ci-1', publicUrl: 'https://kobe', token: `token-${letter}` }
  return { id, kubeconfig: renderLeaseKubeconfig(fields) }
}
const nameOf = (letter: string) => `kobe-ci-${letter.repeat(8)}`
const add = (letter: string, to = path) => addLease(to, leaseOf(letter), nameOf(letter))
const remove = (letter: string, from = path) => removeLease(from, markOf(leaseOf(letter)))
const text = () => decodeText(fs.readFileSync(path)).text
const config = () => parse(text())
const edit = (change: (text: string) => string) => fs.writeFileSync(path, change(text()))
const OWN = OWN_KUBECONFIGS['by kubectl']

describe("a user's kubeconfig", () => {
  test.each(Object.entries(OWN_KUBECONFIGS))('%s is the same after leases in any order', async (_, bytes) => {
    for (const order of ['abc', 'cba', 'bac', 'bca']) {
      fs.writeFileSync(path, bytes)
      for (const letter of 'abc') await add(letter)
      expect(config()['current-context']).toBe(nameOf('c'))
      expect(config().users.at(-1)).toEqual({ name: nameOf('c'), user: { token: 'token-c' } })
      for (const letter of order) expect(await remove(letter)).toBe('entries')
      expect(text()).toBe(decodeText(bytes).text)
      expect(fs.readFileSync(path)).toEqual(bytes)
    }
  })

  test.each([
    '',
    '# mine',
    'kind: Config',
    '{}',
    'clusters: null # none\nusers:\ncontexts: []\ncurrent-context: "no"\n...\n',
    'users:\n- {name: u, user: {token: t}}',
    '---\n{\n  # mine\n  kind: "Config",\n  users: [{name: "u"}],\n}\n',
    'users: [\n  {name: u}, # mine\n]\n',
  ])('%j keeps its content, and is never deleted', async (before) => {
    fs.writeFileSync(path, before)
    await add('a')
    expect(config().contexts).toHaveLength(1)
    expect(await remove('a')).toBe('entries')
    const fields = Object.entries(parse(before) ?? {}).filter(([, value]) => value !== null)
    expect(config()).toMatchObject(Object.fromEntries(fields))
    expect(text()).toContain(/#.*/.exec(before)?.[0] ?? '')
    expect(text()).not.toMatch(/aaaaaaaa|token-a/)
  })

  test('keeps its entries of the same name, and a context that the user chose meanwhile', async () => {
    const before = OWN.toString().replaceAll('name: prod', `name: ${nameOf('a')}`)
    fs.writeFileSync(path, before)
    await add('a')
    await add('a')
    expect(config().contexts.map(({ name }: { name: string }) => name)).toEqual([nameOf('a'), `${nameOf('a')}-2`])
    edit((all) => all.replace(/current-context: .*/, 'current-context: other'))
    await remove('a')
    expect(text()).toBe(before.replace('current-context: prod', 'current-context: other'))
  })

  test.each([
    ['users: [\n', /cannot be parsed/],
    ['kind: Deployment\n', /is not a kubeconfig/],
    ['{"name": "app"}', /is not a kubeconfig/],
    ['kind: Config\nusers: me\n', /line 2: users must be a list/],
    ['kind: Config\n---\nkind: Config\n', /more than one document/],
    ['users: &all []\nx: *all\n', /cannot be changed without damaging it/],
  ])('%j is refused and unchanged', async (before, message) => {
    fs.writeFileSync(path, before)
    await expect(add('a')).rejects.toThrow(message)
    expect(text()).toBe(before)
    expect(fs.readdirSync(dir)).toEqual(['config'])
  })

  test.each([0o600, 0o664])('keeps its links and the mode %o', async (mode) => {
    fs.writeFileSync(path, OWN)
    fs.chmodSync(path, mode)
    fs.symlinkSync('config', join(dir, 'soft'))
    await add('a', join(dir, 'soft'))
    fs.linkSync(path, join(dir, 'hard'))
    await remove('a', join(dir, 'soft'))
    expect(fs.readFileSync(join(dir, 'hard'))).toEqual(OWN)
    expect(fs.readlinkSync(join(dir, 'soft'))).toBe('config')
    expect(fs.statSync(path)).toMatchObject({ mode: 0o100000 | mode, nlink: 2 })
  })

  test('is not changed while kubectl holds its lock, and a lock that was left behind is broken', async () => {
    fs.writeFileSync(path, OWN)
    fs.writeFileSync(`${path}.lock`, '')
    const adding = add('a')
    await add('b', join(dir, 'other'))
    expect(fs.readFileSync(path)).toEqual(OWN)
    fs.utimesSync(`${path}.lock`, 0, 0)
    await adding
    expect(fs.readdirSync(dir)).toEqual(['config', 'other'])
  })
})

describe('a kubeconfig that Kobe created', () => {
  test.each(['ab', 'ba'])('is private, and is deleted with its last lease (%s)', async ([first = '', last = '']) => {
    await Promise.all([add('a'), add('b')])
    expect(fs.statSync(path).mode & 0o777).toBe(0o600)
    expect(await remove(first)).toBe('entries')
    expect(config()['current-context']).toBe(nameOf(last))
    expect(await remove(first)).toBe('nothing')
    expect(await remove(last)).toBe('file')
    expect(fs.readdirSync(dir)).toEqual([])
  })

  test.each([
    ['a comment', (all: string) => all.replace('  user:\n', '  # mine\n  user:\n')],
    ['an unknown key', (all: string) => `${all}mine: 1\n`],
    ['a user', (all: string) => all.replace('users:\n', 'users:\n- name: mine\n')],
    ["a token under the lease's name", (all: string) => all.replace('token-a', 'mine')],
  ])('stays once it has %s', async (_, change) => {
    await add('a')
    edit(change)
    expect(await remove('a')).toBe('entries')
    expect(text()).toContain('mine')
    expect(text()).not.toMatch(/token-a|connect/)
  })

  test('behind a dangling link is deleted, and the link stays', async () => {
    fs.symlinkSync('new/real', path)
    await add('a')
    expect(await remove('a')).toBe('file')
    expect(fs.readlinkSync(path)).toBe('new/real')
    expect(fs.readdirSync(join(dir, 'new'))).toEqual([])
  })

  test('for a scoped lease stays only if the job added something of its own', async () => {
    const [plain, grown] = [writeTemporary(leaseOf('a')), writeTemporary(leaseOf('b'))]
    fs.writeFileSync(plain.path, leaseOf('a').kubeconfig.replace('context:\n', 'context:\n      namespace: x\n'))
    await plain.remove()
    expect(fs.existsSync(join(plain.path, '..'))).toBe(false)
    fs.appendFileSync(grown.path, 'mine: 1\n')
    await expect(grown.remove()).rejects.toThrow('is kept')
    expect(parse(fs.readFileSync(grown.path, 'utf8'))).toMatchObject({ mine: 1, users: [] })
    fs.rmSync(join(grown.path, '..'), { recursive: true })
  })
})
