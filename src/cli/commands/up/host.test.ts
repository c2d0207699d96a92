import { expect, it } from 'vitest'
import { webhookAllowFor } from './host.ts'

it.each([
  [{ listen: '127.0.0.1' }, true],
  [{ listen: '::1', publicUrl: 'https://localhost:7443' }, true],
  [{ listen: '0.0.0.0' }, false],
  [{ listen: '::' }, false],
  [{ listen: '127.0.0.1', publicUrl: 'https://kobe.example.com' }, false],
])('with %j, webhooks may lead to loopback: %s', (options, isAllowed) => {
  expect(webhookAllowFor(options).includes('127.0.0.0/8')).toBe(isAllowed)
})
