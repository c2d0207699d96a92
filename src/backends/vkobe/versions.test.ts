import { expect, test } from 'vitest'
import { releaseOf } from './versions.ts'

test.each([
  ['1.37', 'v1.37.3'],
  ['v1.37.1', 'v1.37.1'],
  ['v1.38.0', 'v1.38.0'],
])('version %s runs %s, with the etcd that stored pools have', (version, kubernetes) => {
  expect(releaseOf(version)).toEqual({ kubernetes, etcd: '3.6.8-0' })
})
