import { DatabaseSync } from 'node:sqlite'
import { expect, test } from 'vitest'
import { aMemberRecord } from '../../../../test/support/fixtures/member-record.ts'
import { describeStartFailure } from './start-failure.ts'

const record = aMemberRecord({ name: 'm', uid: 'u', port: 4000, everReady: true })

const withCode = (code: string) => Object.assign(new Error('text of the system'), { code })

test.each([
  [withCode('EADDRINUSE'), 'PortTaken', 'port 4000 of 127.0.0.1'],
  [withCode('ENOSPC'), 'NoSpace', 'free some space'],
  [withCode('EACCES'), 'NoPermission', '/state/m'],
  [withCode('Corrupt'), 'StorageCorrupt', 'text of the system'],
  [withCode('TooNew'), 'StorageTooNew', 'later version'],
  [withCode('Locked'), 'StorageLocked', 'another process'],
  [new Error('outer', { cause: withCode('ENOSPC') }), 'NoSpace', 'free some space'],
  [new Error('who knows'), 'StartFailed', 'who knows'],
  ['thrown text', 'StartFailed', 'thrown text'],
])('%s is %s and says what to do', (error, code, text) => {
  const failure = describeStartFailure(error, record, '/state/m')
  expect(failure.code).toBe(code)
  expect(failure.message).toContain(text)
})

test('classifies an SQLite error by its result code', () => {
  const open = () => new DatabaseSync('/no/such/folder/data.sqlite')
  let thrown: unknown
  try {
    open()
  } catch (error) {
    thrown = error
  }
  expect(describeStartFailure(thrown, record, '/state/m').code).toBe('NoPermission')
})

test('suggests another port if the member was never ready', () => {
  const { message } = describeStartFailure(withCode('EADDRINUSE'), { ...record, everReady: false }, '/state/m')
  expect(message).toContain('choose another port')
})
