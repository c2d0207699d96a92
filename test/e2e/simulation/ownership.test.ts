/** What workloads do when their pods are deleted, relabelled or orphaned. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { EMBEDDED_HOST, type HostUnderTest } from '../../support/harness/host-under-test.ts'
import { daemonSet, deployment, statefulSet } from '../../support/harness/simulation/manifests.ts'
import { type Sim, startSim } from '../../support/harness/simulation/sim.ts'
import { needs } from '../../support/needs.ts'

const SOON = { timeout: 30_000 }

describe.runIf(needs('kubectl'))('in a simulated world', () => {
  let host: HostUnderTest
  let sim: Sim
  beforeAll(async () => {
    host = await EMBEDDED_HOST.start()
    sim = await startSim(host, { nodes: 1 })
  })
  afterAll(async () => {
    await sim?.[Symbol.asyncDispose]()
    await host?.stop()
  })

  const uidsOf = async (app: string) => (await sim.pods(`app=${app}`)).map(({ metadata }) => metadata.uid)

  function withoutClaims(name: string): object {
    const { spec, ...rest } = statefulSet(name, 1) as { spec: object }
    return { ...rest, spec: { ...spec, volumeClaimTemplates: undefined } }
  }

  it.each([
    ['deployment', deployment('deployment', 1)],
    ['statefulset', withoutClaims('statefulset')],
    ['daemonset', daemonSet('daemonset')],
  ])('a %s that is recreated over its orphans keeps the pod, and replaces it when it goes', async (kind, manifest) => {
    const rolledOut = () => sim.kubectl('rollout', 'status', `${kind}/${kind}`, '--timeout=30s')
    await sim.apply(manifest)
    await rolledOut()
    const before = await uidsOf(kind)
    await sim.kubectl('delete', `${kind}/${kind}`, '--cascade=orphan')
    await sim.apply(manifest)
    await rolledOut()
    expect(await uidsOf(kind)).toEqual(before)
    // kubectl can miss the deletion of a pod that is recreated under its name, and then waits for ever.
    await sim.kubectl('delete', 'pod', `-l=app=${kind}`, '--wait=false')
    await expect.poll(async () => (await uidsOf(kind)).filter((uid) => !before.includes(uid)), SOON).toHaveLength(1)
  })

  it('a relabelled pod is released and replaced', async () => {
    await sim.apply(deployment('web', 1))
    await expect.poll(() => uidsOf('web'), SOON).toHaveLength(1)
    await sim.kubectl('label', 'pod', '-l=app=web', 'app=debug', '--overwrite')
    await expect.poll(() => uidsOf('web'), SOON).toHaveLength(1)
    expect((await sim.pods('app=debug')).map(({ metadata }) => metadata.ownerReferences ?? [])).toEqual([[]])
  })

  async function startJob(name: string, spec: object, runFor = '1h'): Promise<void> {
    const metadata = { labels: { app: name }, annotations: { 'sim.kobe.kunobi.ninja/run-for': runFor } }
    const template = { metadata, spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'work' }] } }
    await sim.apply({ apiVersion: 'batch/v1', kind: 'Job', metadata: { name }, spec: { ...spec, template } })
    await expect.poll(async () => (await uidsOf(name)).length, SOON).toBeGreaterThan(0)
  }
  const statusOf = async (job: string) => (await sim.get('job', job)).status

  it.each([
    ['deleted', {}, []],
    ['forced', {}, ['--force', '--grace-period=0']],
    ['awaited', { podReplacementPolicy: 'Failed' }, []],
  ])('a Job without retries fails when its pod is %s, and starts no other', async (name, spec, flags) => {
    await startJob(name, { ...spec, backoffLimit: 0 })
    await sim.kubectl('delete', 'pod', `-l=app=${name}`, ...flags)
    await sim.kubectl('wait', `job/${name}`, '--for=condition=Failed', '--timeout=30s')
    expect(await statusOf(name)).toMatchObject({ failed: 1 })
    expect(await uidsOf(name)).toEqual([])
  })

  it('a Job does not count the pod that it stops itself, and its deletion leaves no pod', async () => {
    await startJob('paused', { backoffLimit: 0 })
    await sim.kubectl('patch', 'job/paused', '-p={"spec":{"suspend":true}}')
    await expect.poll(() => uidsOf('paused'), SOON).toEqual([])
    await sim.kubectl('patch', 'job/paused', '-p={"spec":{"suspend":false}}')
    await expect.poll(() => uidsOf('paused'), SOON).toHaveLength(1)
    expect((await statusOf('paused')).failed ?? 0).toBe(0)
    await sim.kubectl('delete', 'job/paused')
    await expect.poll(() => uidsOf('paused'), SOON).toEqual([])
  })

  it('a Job counts each success once, although finished pods are deleted meanwhile', async () => {
    await startJob('many', { completions: 3 }, '300ms')
    const seen = new Set<string>()
    await sim.until('the Job is complete', async () => {
      const { completionTime } = await statusOf('many')
      for (const { metadata, status } of await sim.pods('app=many')) {
        seen.add(metadata.uid)
        if (status?.phase === 'Succeeded') await sim.kubectl('delete', 'pod', metadata.name)
      }
      return completionTime
    })
    expect([seen.size, (await statusOf('many')).succeeded]).toEqual([3, 3])
    expect(sim.errors).toEqual([])
  })
})
