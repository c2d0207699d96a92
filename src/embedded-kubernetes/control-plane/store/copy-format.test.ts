import { expect, test } from 'vitest'
import { formatCopy, parseCopy } from './copy-format.ts'

const rows = [
  { resource: 'clusterroles.rbac.authorization.k8s.io', key: 'a\n"é"', revision: 3, text: '{"note":"\\n😀"}' },
  { resource: 'configmaps', key: 'default/b', revision: 7, text: '{}' },
]
const copyOf = (content: Parameters<typeof formatCopy>[0]) => Buffer.from([...formatCopy(content)].join(''))

test('a copy gives back its rows and its revision, also when it is sent in parts', () => {
  const large = { resource: 'secrets', key: 'default/c', revision: 8, text: JSON.stringify('x'.repeat(300_000)) }
  const content = { rows: [large, ...rows], revision: 9 }
  expect([...formatCopy(content)]).toHaveLength(2)
  expect(parseCopy(copyOf(content))).toEqual(content)
})

test('a copy that is cut off anywhere, or has any byte changed, is refused', () => {
  const copy = copyOf({ rows, revision: 9 })
  for (let at = 0; at < copy.length; at += 1) {
    const changed = Buffer.from(copy)
    changed[at]! ^= 1
    for (const damaged of [copy.subarray(0, at), changed]) expect(() => parseCopy(damaged)).toThrow('is damaged')
  }
})
