/** Jobs keep running on vkobe members while their pool's template breaks and Kobe is upgraded. The chart has two replicas. */
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { TOOL_PATH } from '../../support/harness/shell.ts'
import { serveShopChart } from '../../support/harness/vkobe/chart-repository.ts'
import { STEP_MS, startVkobeWorld, TEST_MS, type VkobeWorld } from '../../support/harness/vkobe/world.ts'
import { needs } from '../../support/needs.ts'
import { NODE, ROOT, type Running, start } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const CHART = join(ROOT, 'test', 'assets', 'web-chart')
const REPLICAS = 'replicaCount=2'
const MIN_JOBS = 30
const TRANSPORTS = { WebSocket: 'true', SPDY: 'false' }
type Transport = keyof typeof TRANSPORTS

const WEB_RUNS = 'kubectl rollout status deployment/web --timeout=90s'
const execFor = (seconds: number) =>
  `kubectl exec deployment/web -- sh -c 'echo exec-began; sleep ${seconds}; exit 7'; code=$?; echo "exec-ended $code"; [ $code = 7 ]`
const INVALID_ADDON = { name: 'typo', manifest: 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: Bad_Name}' }

describe.runIf(needs('kubectl', 'any-cluster', 'control-plane-images', 'image'))(
  'pools under traffic',
  { timeout: TEST_MS },
  () => {
    let world: VkobeWorld
    let repository: string
    const addon = (values: object) => ({ name: 'web', chart: { repository, name: 'web', version: '1.0.0', values } })
    const good = () => addon({ ingress: { host: 'second.example' } })

    beforeAll(async () => {
      world = await startVkobeWorld({ nodes: 2, settings: [REPLICAS] })
      repository = await serveShopChart(world, CHART)
      const common = { vkobe: { controlPlane: 'embedded' }, addons: [addon({})] } as const
      await world.makePool('ci', {
        ...common,
        scaling: { minReady: 3, maxClusters: 7, queueTimeout: '10m' },
        upgradePolicy: { minReadyDuringUpgrade: 2, fallback: 'LastWorking' },
      })
      await world.makePool('other', common)
      await Promise.all([world.ready('ci', 3), world.ready('other')])
    }, TEST_MS)
    beforeEach(({ onTestFailed }) => onTestFailed(() => world.report()))
    afterAll(() => world?.dispose(), TEST_MS)

    function startJob(transport: Transport, script: string): Running {
      const args = [
        join(ROOT, 'bin', 'kobe.js'),
        'with-lease',
        'ci',
        `--wait-timeout=${STEP_MS / 1000}s`,
        '--',
        'sh',
        '-c',
      ]
      const env = { ...world.kobe.env, PATH: TOOL_PATH, KUBECTL_REMOTE_COMMAND_WEBSOCKETS: TRANSPORTS[transport] }
      return start(NODE, [...args, `${WEB_RUNS} || exit 1; ${script}`], { cwd: world.kobe.dir, env })
    }

    async function startExecs(seconds: number): Promise<Running[]> {
      const jobs = [startJob('WebSocket', execFor(seconds)), startJob('SPDY', execFor(seconds))]
      await world.until('both commands run', () => jobs.every((job) => job.output().includes('exec-began')))
      return jobs
    }

    const status = async () => (await world.pool('ci')).status
    const notice = async () => (await status())?.conditions?.find(({ type }) => type === 'Notice')?.message ?? ''

    /** Takes the second pool's member, and waits for the next. */
    async function refillOther(): Promise<void> {
      await world.ready('other')
      await world.kobe.cliOk('with-lease', 'other', '--', 'true')
      await world.ready('other')
    }

    test('no job fails and none gets a broken cluster', async () => {
      const jobs: { transport: Transport; code: number; output: string }[] = []
      let isOver = false
      const loop = async (transport: Transport): Promise<void> => {
        while (!isOver) {
          const job = startJob(transport, execFor(10))
          jobs.push({ transport, code: await job.exited, output: job.output() })
        }
      }
      const failed = () => jobs.filter(({ code }) => code !== 0)
      const untilJobs = (count: number) => world.until(`${count} jobs have ended`, () => jobs.length >= count)
      /** More jobs end in each stage than the pool had members before it. */
      const stage = async (name: string, change: () => Promise<unknown>): Promise<void> => {
        const [startedAt, before] = [Date.now(), jobs.length]
        await change()
        await Promise.all([refillOther(), untilJobs(before + 5)])
        say(`${name}: ${jobs.length - before} jobs in ${Math.round((Date.now() - startedAt) / 1000)} s`)
        expect(failed()).toEqual([])
      }
      const setAddons = async (addons: object[], what: string, isReached: () => Promise<boolean>): Promise<void> => {
        await world.patchPool('ci', { addons })
        const { generation } = (await world.pool('ci')).metadata
        await world.until(what, async () => (await status())?.observedGeneration === generation && (await isReached()))
      }
      const setGood = () =>
        setAddons([good()], 'the template works', async () => {
          const now = await status()
          return now?.workingSpecHash === now?.currentSpecHash && now?.fallback === undefined
        })

      const loops = [loop('WebSocket'), loop('SPDY')]
      try {
        await stage('a good template', setGood)
        await stage('an invalid addon', () =>
          setAddons([good(), INVALID_ADDON], 'the pool names the addon', async () => /Bad_Name/.test(await notice())),
        )
        await stage('its rollback', setGood)
        await stage('a wrong image', () =>
          setAddons([addon({ image: 'localhost:1/no-such-image:1' })], 'the pool names the pod', async () =>
            /web-.*(ErrImage|ImagePull)/.test(await notice()),
          ),
        )
        await stage('its rollback', setGood)
        await stage('helm upgrade', async () => {
          // These outlast the start of both new replicas.
          const long = await startExecs(60)
          await world.deploy(REPLICAS, 'podAnnotations.release=next', 'shutdownTimeoutSeconds=2')
          for (const job of long) expect(await job.exited, job.output()).toBe(0)
        })
        await untilJobs(MIN_JOBS)
      } finally {
        isOver = true
        await Promise.all(loops)
      }
      say(`${jobs.length} jobs, ${jobs.filter(({ transport }) => transport === 'SPDY').length} of them over SPDY`)
      expect(failed()).toEqual([])
      expect(jobs.filter(({ output }) => /is outdated: .*Bad_Name/.test(output))).not.toEqual([])
    })

    test('an exec that outlasts the shutdown timeout fails over both transports, and the job says why', async () => {
      await world.deploy(REPLICAS, 'podAnnotations.release=next', 'shutdownTimeoutSeconds=2')
      const jobs = await startExecs(600)
      await world.deploy(REPLICAS)
      for (const job of jobs) {
        expect(await job.exited, job.output()).toBe(1)
        expect(job.output()).toMatch(/^exec-ended 1$/m)
        expect(job.output()).toMatch(/was cut \(a replica of Kobe stopped at \S+ and cut an open exec session/)
      }
    })
  },
)
