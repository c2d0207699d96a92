/** A Kobe from the built package, with pools whose jobs report which template they got. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect } from 'vitest'
import { findCondition } from '../../../src/api/builtin/common.ts'
import { CLUSTER_INSTANCES, CLUSTER_POOLS } from '../../../src/api/v1alpha1/resources.ts'
import { createInformer } from '../../../src/kube/cache/informer.ts'
import { createKubeClient } from '../../../src/kube/client/kube-client.ts'
import { kubectl, type Result, until } from '../run.ts'
import { installPackage } from './built-package.ts'
import { createTestKobe } from './kobe.ts'
import { TOOL_PATH } from './shell.ts'

export const namespace = 'kobe-system'
export const PASSWORD = 'hunter2-in-an-addon'

/** The addon's version is in a ConfigMap. A pod makes the upgrade wait for its start, which `stuck` never does. */
export function shop(version: string, { hasPod = false } = {}) {
  const annotations = version === 'stuck' ? { 'sim.kobe.kunobi.ninja/no-image': 'true' } : {}
  const settings = { kind: 'ConfigMap', metadata: { name: 'settings' }, data: { version, password: PASSWORD } }
  const pod = {
    kind: 'Pod',
    metadata: { name: 'web', annotations },
    spec: { containers: [{ name: 'web', image: 'web' }] },
  }
  const objects = hasPod ? [settings, pod] : [settings]
  return {
    addons: [
      { name: 'shop', manifest: objects.map((one) => JSON.stringify({ apiVersion: 'v1', ...one })).join('\n---\n') },
    ],
  }
}

export const manifestOf = (kind: string, name: string, spec: object) => ({
  apiVersion: 'kobe.kunobi.ninja/v1alpha1',
  kind,
  metadata: { name, namespace },
  spec,
})

export const poolManifest = (name: string, spec: object) =>
  manifestOf('ClusterPool', name, {
    size: 1,
    backend: { type: 'embedded', embedded: { isolation: 'shared' } },
    ...spec,
  })

/** A BootstrapConfig that several pools can share. Its value is in the ConfigMap `base`. */
export const baseConfig = (name: string, value: string) =>
  manifestOf('BootstrapConfig', name, {
    files: { 'base.yaml': `{apiVersion: v1, kind: ConfigMap, metadata: {name: base}, data: {value: ${value}}}` },
  })

/** Prints the value that a member has from `baseConfig`. */
export const BASE_JOB = ['kubectl', 'get', 'configmap', 'base', '-o=jsonpath={.data.value}']

export const MISTYPED_GATE = { readinessGates: [{ type: 'CRDExists', name: 'nope.example.com' }] }

/** Prints the version, and fails on `faulty`. It outlasts a restart of Kobe, whose proxy it uses. */
export const JOB = [
  'sh',
  '-c',
  'until v=$(kubectl get configmap settings -o jsonpath={.data.version}); do sleep 1; done; printf $v; test $v != faulty',
]

export async function startRevisionsWorld() {
  const project = mkdtempSync(join(tmpdir(), 'kobe-revisions-'))
  const bin = await installPackage(project)
  const kobe = createTestKobe({ root: dirname(dirname(bin)) })
  kobe.env['PATH'] = TOOL_PATH
  const belowFloor: string[] = []

  async function start() {
    const process = await kobe.up(['--no-pool'])
    const host = createKubeClient({ kubeconfigPath: kobe.hostKubeconfig })
    const watching = new AbortController()
    const members = createInformer(host, CLUSTER_INSTANCES)
    const pools = createInformer(host, CLUSTER_POOLS)
    await Promise.all([members.start(watching.signal), pools.start(watching.signal)])
    members.on(({ object: { metadata, spec, status }, old }) => {
      if (old?.status?.phase !== 'Ready' || findCondition(status?.conditions, 'Ready')?.reason !== 'DriftedReady')
        return
      const ready = members
        .list()
        .filter((one) => one.spec.poolRef?.name === spec.poolRef?.name && one.status?.phase === 'Ready')
      if (ready.length < (pools.get(namespace, spec.poolRef?.name ?? '')?.spec.size ?? 0))
        belowFloor.push(metadata.name)
    })
    const close = () => {
      watching.abort()
      host.close()
    }
    return { process, host, members, pools, close }
  }
  let running = await start()
  let restarted = Promise.resolve()

  const file = (...objects: object[]) => {
    writeFileSync(join(kobe.dir, 'edit.yaml'), objects.map((one) => JSON.stringify(one)).join('\n---\n'))
    return join(kobe.dir, 'edit.yaml')
  }
  const apply = (...objects: object[]) =>
    kubectl(kobe.hostKubeconfig, ['apply', '--validate=false', '-f', file(...objects)], { env: kobe.env })
  const job = (pool: string, ...options: string[]) =>
    kobe.cli('with-lease', pool, '--wait-timeout=4m', ...options, '--', ...JOB)
  const wait = (pool: string) => kobe.cli('pool', 'status', pool, '--wait', '--timeout=4m')

  return {
    kobe,
    bin,
    file,
    apply,
    job,
    wait,
    belowFloor,
    running: () => running,
    status: (pool: string) => running.pools.get(namespace, pool)?.status,
    async roll(pool: string, spec: object): Promise<void> {
      await apply(poolManifest(pool, spec))
      expect(await wait(pool)).toMatchObject({ code: 0 })
    },
    /** Kills Kobe, whose members live on, and starts it again. */
    restart(): Promise<void> {
      running.close()
      running.process.child.kill('SIGKILL')
      restarted = running.process.exited.then(start).then((next) => {
        running = next
      })
      return restarted
    },
    /** Runs jobs one after the other in each of the lanes. At its end, no job may have lacked or lost its cluster. */
    traffic(pool: string, lanes = 1) {
      const jobs: (Result | undefined)[] = []
      let isStopped = false
      const lane = async () => {
        for (await restarted; !isStopped; await restarted) {
          const place = jobs.push(undefined) - 1
          const life = restarted
          const result = await job(pool)
          // A job that starts just as Kobe is killed has not asked for a lease yet.
          const wasTooEarly = life !== restarted && result.stderr.startsWith('kobe: cannot reach Kobe')
          jobs[place] = wasTooEarly ? await restarted.then(() => job(pool)) : result
        }
      }
      const ended = Promise.all(Array.from({ length: lanes }, lane))
      return {
        /** The results of the next jobs that start. */
        async next(count: number): Promise<Result[]> {
          const from = jobs.length
          const done = () => jobs.slice(from, from + count).filter((one) => one !== undefined)
          await until(`${count} jobs have ended`, () => done().length === count, 300_000)
          return done()
        },
        /** Returns a function that waits for one more job, and gives the results of all jobs that have started since this call. */
        fromNow(): () => Promise<Result[]> {
          const from = jobs.length
          return async () => {
            const to = jobs.length + 1
            const done = () => jobs.slice(from, to).filter((one) => one !== undefined)
            await until('those jobs have ended', () => done().length === to - from, 300_000)
            return done()
          }
        },
        async [Symbol.asyncDispose]() {
          isStopped = true
          await ended
          expect(jobs.filter((one) => one?.code !== (one?.stdout === 'faulty' ? 1 : 0))).toEqual([])
        },
      }
    },
    async stop(): Promise<void> {
      running.close()
      await kobe.dispose()
      rmSync(project, { recursive: true, force: true })
    },
  }
}

export type RevisionsWorld = Awaited<ReturnType<typeof startRevisionsWorld>>
