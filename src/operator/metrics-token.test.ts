import { expect, test } from 'vitest'
import { closesMetrics } from './metrics-token.ts'

test.each([
  ['127.0.0.1', {}, false],
  ['::1', {}, false],
  ['localhost', { publicUrl: 'https://localhost:7443' }, false],
  ['127.0.0.1', { metricsAuth: true }, true],
  ['127.0.0.1', { publicUrl: 'https://kobe.example.com' }, true],
  ['0.0.0.0', {}, true],
  ['::', {}, true],
  ['192.0.2.7', {}, true],
  ['0.0.0.0', { metricsAuth: false }, false],
])('on %s with %j, metrics are closed: %s', (host, options, isClosed) => {
  expect(closesMetrics({ listen: { host }, ...options })).toBe(isClosed)
})
