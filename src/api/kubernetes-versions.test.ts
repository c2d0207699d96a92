import { expect, test } from 'vitest'
import { readFromRoot } from '../../test/support/harness/manual.ts'
import { endedNotice, exactKubernetes, KUBERNETES_RELEASES, minorOf, untestedNotice } from './kubernetes-versions.ts'

test.each([
  ['1.33', 'v1.33.4'],
  ['1.38', 'v1.38.0'],
  ['v1.33.0', 'v1.33.0'],
  ['1.40.0-rc.1', 'v1.40.0-rc.1'],
  ...['1.3', '1.40', 'v1.31.3+k3s1', '1.33.4/../x', ''].map((text) => [text, undefined]),
])('"%s" stands for %s', (text, version) => {
  expect(exactKubernetes(text!)).toBe(version)
})

test('the manual has a row for each version', () => {
  const page = readFromRoot('docs/reference/tested.md')
  for (const { patch, vkobePatch = patch, etcd } of KUBERNETES_RELEASES)
    expect(page).toContain(`| ${minorOf(patch)} | ${patch} | ${etcd ? `${vkobePatch}, etcd ${etcd}` : 'not offered'} |`)
})

test('a version that is untested, or has ended, gets a notice', () => {
  expect(['1.33', '1.38', '1.33.0', '1.35'].map((version) => untestedNotice(version) !== undefined)).toEqual([
    false,
    false,
    true,
    true,
  ])
  expect(['1.34', 'v1.31.14+k3s1', '1.35', '1.40.0', ''].map((version) => endedNotice(version) !== undefined)).toEqual([
    true,
    true,
    false,
    false,
    false,
  ])
})
