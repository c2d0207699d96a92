/** What `kobe release` leaves on the disk does not depend on how it names a lease that has ended. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { type CliBench, json, startCliBench } from '../../../../test/support/harness/cli-bench.ts'
import { renderLeaseKubeconfig } from '../../../http/leases/lease-kubeconfig.ts'

const JOB = { id: 'lease-aaaaaaaaaaaa', profile: 'ci', alias: 'job-1' }
const OTHER = { id: 'lease-bbbbbbbbbbbb', profile: 'gpu', alias: 'job-2' }
const NAMES: [string, string[]][] = [
  ['its ID', [JOB.id]],
  ['its alias', [JOB.alias]],
  ['its pool', [JOB.profile]],
  ['nothing', []],
]

let bench: CliBench

const fileOf = ({ alias }: typeof JOB): string => join(bench.dir, `${alias}.yaml`)
const records = (): unknown => JSON.parse(readFileSync(join(bench.dir, '.config/kobe/state.json'), 'utf8')).kubeconfigs

async function lease(wanted: typeof JOB): Promise<void> {
  const { id, profile, alias } = wanted
  const kubeconfig = renderLeaseKubeconfig({ leaseName: id, clusterName: 'c', publicUrl: bench.server.url, token: id })
  const bound = json(200, { ...wanted, phase: 'Bound', kubeconfig })
  Object.assign(bench.answers, { 'POST /v1/leases': bound, [`GET /v1/leases/${id}`]: bound })
  expect((await bench.kobe('lease', profile, '--name', alias, '--kubeconfig', fileOf(wanted))).code).toBe(0)
  bench.answers[`GET /connect/${id}/version`] = json(401, {})
}

beforeEach(async () => {
  bench = await startCliBench({
    'GET /v1/status': json(200, { auth: { sessions: [{ identity: 'ann' }] } }),
    'GET /v1/leases': json(200, []),
    [`DELETE /v1/leases/${JOB.id}`]: json(404, { error: 'No such lease', reason: 'lease_not_found' }),
  })
  await lease(JOB)
})
afterEach(() => bench[Symbol.asyncDispose]())

describe.each([
  ['still lists', [{ ...JOB, phase: 'Expired' }]],
  ['has deleted', []],
])('an ended lease that the server %s', (_title, listed) => {
  test.each(NAMES)('loses its kubeconfig when it is named by %s', async (_name, args) => {
    bench.answers['GET /v1/leases'] = json(200, listed)
    const { code, stdout } = await bench.kobe('release', ...args, '-o', 'json')
    expect([code, JSON.parse(stdout).removedKubeconfig]).toEqual([0, fileOf(JOB)])
    expect([existsSync(fileOf(JOB)), records()]).toEqual([false, []])
  })
})

test.each(NAMES)('a lease whose cluster still answers keeps its kubeconfig when named by %s', async (_name, args) => {
  bench.answers[`GET /connect/${JOB.id}/version`] = json(200, {})
  expect((await bench.kobe('release', ...args)).code).toBe(0)
  expect(existsSync(fileOf(JOB))).toBe(true)
})

test('the kubeconfig of a lease with another name stays', async () => {
  await lease(OTHER)
  await bench.kobe('release', JOB.alias)
  expect([JOB, OTHER].map(fileOf).map(existsSync)).toEqual([false, true])
})
