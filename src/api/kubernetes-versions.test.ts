import { expect, test } from 'vitest'
import { readFromRoot } from '../../test/support/harness/manual.ts'
import { exactKubernetes, TESTED_KUBERNETES, untestedNotice } from './kubernetes-versions.ts'

test.each([
  ['1.33', 'v1.33.4'],
  ['v1.33.0', 'v1.33.0'],
  ['1.40.0-rc.1', 'v1.40.0-rc.1'],
  ...['1.3', '1.40', 'v1.31.3+k3s1', '1.33.4/../x', ''].map((text) => [text, undefined]),
])('"%s" stands for %s', (text, version) => {
  expect(exactKubernetes(text!)).toBe(version)
})

test('the manual lists the tested versions, and any other gets a notice', () => {
  expect(readFromRoot('docs/reference/containers.md')).toContain(`| tested patch | ${TESTED_KUBERNETES.join(' | ')} |`)
  expect([untestedNotice('1.33'), untestedNotice('1.33.0')]).toEqual([
    undefined,
    expect.stringContaining('is not tested'),
  ])
})
