import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { aMemberRecord } from '../../../../test/support/fixtures/member-record.ts'
import type { LaunchedRecord } from '../lifecycle/member-runner.ts'
import { createDetachedProcesses } from '../processes/detached-process.ts'
import { openMemberFolder } from '../records/member-folder.ts'
import { memberFile } from '../records/member-record.ts'
import { createContainerRunner } from './container-runner.ts'

const TIMEOUT = 'its process did not answer within 300 s of its start and is stopped; it was waiting for etcd'
const NO_SYSTEM_CAS = 'Cannot open directory /etc/ssl/certs to load OpenSSL certificates.\n'

const ENDED: LaunchedRecord = {
  ...aMemberRecord({ isolation: 'container', storage: 'memory' }),
  launch: { id: 'launch-1', at: 0, process: { pid: process.pid, startTime: 'ended' } },
}
const TIMED_OUT: LaunchedRecord = { ...ENDED, lastCrash: { code: 'StartFailed', message: TIMEOUT } }

test.each([
  ['by itself', ENDED, `${NO_SYSTEM_CAS}etcd exited with 1\n`, 'its container ended: etcd exited with 1'],
  ['without a word, on a machine without system CAs', ENDED, NO_SYSTEM_CAS, 'its container was stopped'],
  ['at its timeout', TIMED_OUT, NO_SYSTEM_CAS, `its container ended: ${TIMEOUT}`],
  [
    'at its timeout, after the engine has printed something',
    TIMED_OUT,
    'Download complete\n',
    `its container ended: ${TIMEOUT}; the last line of its log: Download complete`,
  ],
])('the cause is named for a container that has ended %s', async (_how, record, log, message) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'kobe-runner-'))
  writeFileSync(join(folder.path, memberFile.log), log)
  const runner = createContainerRunner({
    processes: createDetachedProcesses({}),
    isAttached: false,
    onChange: () => undefined,
  })
  expect(await runner.observe(openMemberFolder(folder.path), record)).toMatchObject({ failure: { message } })
})
