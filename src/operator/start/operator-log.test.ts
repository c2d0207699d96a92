import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { audit } from '../../kube/audit.ts'
import { createOperatorLog } from './operator-log.ts'

const dir = mkdtempSync(join(tmpdir(), 'kobe-log-'))
afterAll(() => rmSync(dir, { recursive: true }))

test.for([
  ['', true],
  ['off', false],
] as const)('KOBE_AUDIT_LOG=%s: audit lines in a log of level error: %s', ([setting, expected]) => {
  const file = join(dir, `${expected}.log`)
  audit(createOperatorLog('error', file, setting).log.child({}), 'lease.create', {})
  expect(readFileSync(file, 'utf8').includes('"audit":"lease.create"')).toBe(expected)
})

test('an audit file that cannot be opened is a configuration error', () => {
  expect(() => createOperatorLog('info', join(dir, 'log'), dir)).toThrow('cannot write to KOBE_AUDIT_LOG')
})
