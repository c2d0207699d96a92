import { describe, expect, test } from 'vitest'
import { aMemberRecord as member } from '../../../../test/support/fixtures/member-record.ts'
import {
  lastedAfterMs,
  type MemberObservation,
  planMember,
  restartDelayMs,
  startTimeoutMs,
  withCrash,
} from './member-plan.ts'

const now = 1_000_000
const identity = { pid: 12, startTime: 'boot:34' }
const launch = { id: 'launch-1', at: now - 1000, process: identity }
const ready = { launch: 'launch-1', process: identity, port: 4321 }
const absent: MemberObservation = { liveness: 'Absent' }

describe('starting', () => {
  test('a member without a launch is started', () => {
    expect(planMember(member(), absent, now)).toMatchObject({ state: 'Provisioning', action: 'Start' })
  })

  test('checks a process that is not ready yet again at its start deadline', () => {
    const step = planMember(member({ launch }), { liveness: 'Starting' }, now)
    expect(step).toMatchObject({ state: 'Provisioning', action: 'None', lookAgainAt: launch.at + startTimeoutMs })
  })

  test('kills a process that is not ready by its start deadline', () => {
    const step = planMember(member({ launch }), { liveness: 'Starting' }, launch.at + startTimeoutMs)
    expect(step).toMatchObject({ state: 'Provisioning', action: 'Kill' })
  })

  test.for([
    [1_000, 'its process is starting'],
    [15_000, 'the cluster is starting, and waits for etcd'],
    [300_000, 'its process did not answer within 300 s of its start and is stopped; it was waiting for etcd'],
  ] as const)('after %i ms, a container that still starts reports: %s', ([age, message]) => {
    const observed = { liveness: 'Starting', awaited: 'etcd' } as const
    expect(planMember(member({ launch, isolation: 'container' }), observed, launch.at + age).message).toBe(message)
  })

  test('records the port when the member first becomes ready', () => {
    const step = planMember(member({ launch }), { liveness: 'Ready', ready }, now)
    expect(step).toMatchObject({ state: 'Running', action: 'None', record: { port: 4321, everReady: true } })
  })

  test('leaves the record unchanged for a member that is already ready', () => {
    const known = member({ launch, port: 4321, everReady: true })
    expect(planMember(known, { liveness: 'Ready', ready }, now).record).toBe(known)
  })
})

describe('after a crash', () => {
  test('restarts a member with SQLite storage immediately, on the same port', () => {
    const step = planMember(member({ launch, port: 4321, everReady: true }), absent, now)
    expect(step).toMatchObject({ action: 'Start', record: { port: 4321, crashes: 1 } })
    expect(step.record.launch).toBeUndefined()
  })

  test('fails an in-memory member with DataLost instead of restarting it', () => {
    const step = planMember(member({ launch, storage: 'memory', everReady: true }), absent, now)
    expect(step).toMatchObject({ state: 'Failed', action: 'None', record: { failure: { code: 'DataLost' } } })
  })

  test('fails a stopped in-memory member with DataLost', () => {
    const step = planMember(member({ storage: 'memory', everReady: true }), absent, now)
    expect(step).toMatchObject({ state: 'Failed', record: { failure: { code: 'DataLost' } } })
  })

  test('restarts an in-memory member that was never ready', () => {
    expect(planMember(member({ launch, storage: 'memory' }), absent, now).action).toBe('Start')
  })

  test('fails a member with corrupt storage and takes no action', () => {
    const failure = { launch: 'launch-1', code: 'StorageCorrupt', message: 'damaged' } as const
    const step = planMember(member({ launch, everReady: true }), { liveness: 'Absent', failure }, now)
    expect(step).toMatchObject({ state: 'Failed', message: 'damaged', action: 'None' })
  })

  test('backs off exponentially after repeated crashes', () => {
    expect([1, 2, 3, 4, 20].map(restartDelayMs)).toEqual([0, 500, 1000, 2000, 30_000])
  })

  test('reports the restart delay and the cause of the last crash', () => {
    const observed: MemberObservation = { liveness: 'Absent', lastLogLine: 'out of memory' }
    const step = planMember(member({ launch, everReady: true, crashes: 2 }), observed, now)
    expect(step).toMatchObject({ state: 'Provisioning', action: 'None', lookAgainAt: now + 1000 })
    expect(step.message).toBe(
      'starts again in 1 s after 3 crashes; the last one: its process ended after it logged: out of memory',
    )
  })

  test('resets the crash count after a launch that ran long enough', () => {
    const lasted = member({ launch, everReady: true, crashes: 9 })
    expect(withCrash(lasted, { code: 'StartFailed', message: '' }, launch.at + lastedAfterMs).crashes).toBe(1)
  })

  test('gives up after 5 starts on a member that was never ready', () => {
    const step = planMember(member({ launch, crashes: 4 }), { liveness: 'Absent', lastLogLine: 'bad flag' }, now)
    expect(step).toMatchObject({
      state: 'Failed',
      message: 'gave up after 5 starts: its process ended after it logged: bad flag',
    })
  })

  test('keeps retrying while the port is in use', () => {
    const failure = { launch: 'launch-1', code: 'PortTaken', message: 'taken' } as const
    const step = planMember(member({ launch, crashes: 40 }), { liveness: 'Absent', failure }, now)
    expect(step).toMatchObject({ state: 'Provisioning', action: 'None' })
  })

  test('never gives up on a crashing member that has been ready', () => {
    const step = planMember(member({ launch, crashes: 40, everReady: true }), absent, now)
    expect(step.state).toBe('Provisioning')
  })

  test('does not delay a start when the clock was set back', () => {
    const step = planMember(member({ crashes: 3, nextStartAt: now + 3_600_000, everReady: true }), absent, now)
    expect(step.action).toBe('Start')
  })
})

test('a destroy wins over an ensure', () => {
  const step = planMember(member({ launch, desired: 'Destroyed' }), { liveness: 'Ready', ready }, now)
  expect(step).toMatchObject({ state: 'Failed', action: 'None' })
})
