import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { withoutStatusField } from '../../../support/fixtures/older-crd.ts'
import { createTestKobe, type TestKobe } from '../../../support/harness/kobe.ts'
import { needs } from '../../../support/needs.ts'
import { eventually, kubectl, ROOT } from '../../../support/run.ts'
import { say } from '../../../support/say.ts'

interface Lease {
  id: string
  kubeconfigPath: string
}

describe.runIf(needs('kubectl'))('a leased cluster', () => {
  let kobe: TestKobe
  let mine: Lease
  let readyz: string
  const host = (...args: string[]) =>
    kubectl(kobe.hostKubeconfig, ['-n', 'kobe-system', ...args], { env: kobe.env, cwd: ROOT })
  const guest = (lease: Lease, ...args: string[]) => kubectl(lease.kubeconfigPath, args, { env: kobe.env })
  const hasData = async (lease: Lease) => (await guest(lease, 'get', 'configmaps')).includes('my-work')
  const memberOf = ({ id }: Lease) => host('get', 'clusterlease', id, '-o', 'jsonpath={.status.clusterName}')
  const untilShown = (text: string, read: () => Promise<string>) =>
    eventually(text, 60_000, async () => (await read()).includes(text))

  beforeAll(async () => {
    kobe = createTestKobe()
    readyz = `${/http:\/\/127\.0\.0\.1:\d+/.exec((await kobe.up()).output())?.[0]}/readyz`
    mine = await kobe.json<Lease>('lease', 'ci-small')
    await guest(mine, 'create', 'configmap', 'my-work')
  })
  afterAll(() => kobe.dispose())

  test('is not given to the next user when its status is reset by hand', async () => {
    const member = await memberOf(mine)
    const free = '{"status":{"leaseRef":null,"binding":null,"phase":"Ready"}}'
    await host('patch', 'clusterinstance', member, '--subresource=status', '--type=merge', '-p', free)
    const theirs = await kobe.json<Lease>('lease', 'ci-small')
    expect(await memberOf(theirs)).not.toBe(member)
    expect([await hasData(mine), await hasData(theirs)]).toEqual([true, false])
    await untilShown('StatusChanged', () => host('get', 'events'))
    await kobe.cliOk('release', theirs.id)
  })

  test.for(['leaseRef', 'specHash'])('stays usable while the CRD lacks status.%s', async (field) => {
    const highest = async () => Number(await host('get', 'cp', 'ci-small', '-o', 'jsonpath={.status.highestIndex}'))
    const before = await highest()
    await host(
      'patch',
      'crd',
      'clusterinstances.kobe.kunobi.ninja',
      '--type=json',
      '-p',
      JSON.stringify(withoutStatusField(field)),
    )
    const next = await kobe.json<Lease>('lease', 'ci-small', '--no-wait')

    await untilShown(`status.${field}`, () => host('get', 'cp', 'ci-small', '-o', 'jsonpath={.status.conditions}'))
    await untilShown(`status.${field}`, () => host('get', 'events', '--field-selector', 'reason=CrdOutdated'))
    const response = await fetch(readyz)
    const message = await response.text()
    say(`/readyz: ${response.status} ${message}`)
    expect([response.status, message]).toEqual([503, expect.stringContaining(`status.${field}`)])
    expect((await fetch(`${readyz}?exclude=crds`)).status).toBe(200)
    expect(await hasData(mine)).toBe(true)
    expect(await highest()).toBeLessThanOrEqual(before + 3)

    await host(...(/`kubectl (.*?)`/.exec(message)?.[1] ?? '').split(' '))
    await eventually(
      'the pool resumes',
      60_000,
      async () => !(await host('get', 'cp', '-o', 'yaml')).includes('CrdOutdated'),
    )
    expect((await fetch(readyz)).status).toBe(200)
    await kobe.cliOk('wait', 'lease', next.id)
    await kobe.cliOk('release', next.id)
    expect(await hasData(mine)).toBe(true)
  })
})
