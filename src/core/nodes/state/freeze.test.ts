import { expect, test } from 'vitest'
import { aManagedCluster } from '../../../../test/support/fixtures/node-builders.ts'
import type { ConfigMap } from '../../../api/builtin/core.ts'
import { freezesFor, renderFreeze } from './freeze.ts'

test('the reason of a freeze is one line without terminal escapes', () => {
  const cluster = aManagedCluster()
  const freeze = renderFreeze(cluster, { name: 'stop', reason: 'latency\r\nis up\u001b[2J\n' }) as ConfigMap
  expect(freezesFor(cluster, [freeze])).toEqual([{ name: 'stop', reason: 'latency is up [2J' }])
})
