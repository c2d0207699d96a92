/** Inside a k3s member: what prepares it before it is leased, and the streams into its containers through `/connect`. */
import { randomBytes } from 'node:crypto'
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { packImage } from '../../../../scripts/assets/image-archive.ts'
import {
  API_ONLY,
  K3S_STEP_MS,
  K3S_TEST_MS,
  type K3sLease,
  type K3sWorld,
  NAMESPACE,
  startK3sWorld,
} from '../../../support/harness/k3s-world.ts'
import { needs } from '../../../support/needs.ts'
import { eventually, KUBECTL, type Running, run, start } from '../../../support/run.ts'
import { say } from '../../../support/say.ts'

const BUSYBOX = 'busybox:1.35'
const SERVE =
  'mkdir /www; echo hello > /www/index.html; httpd -p 8080 -h /www; while :; do echo tick $((i=i+1)); sleep 1; done'

function workload(kind: string, name: string, script: string, more: object = {}): string {
  const labels = { app: name }
  const containers = [{ name: 'main', image: BUSYBOX, command: ['sh', '-c', script], ...more }]
  const template = { metadata: { labels }, spec: { terminationGracePeriodSeconds: 1, containers } }
  return JSON.stringify({
    apiVersion: 'apps/v1',
    kind,
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template },
  })
}

const bootstrap = (name: string, spec: object) => ({
  apiVersion: 'kobe.kunobi.ninja/v1alpha1',
  kind: 'BootstrapConfig',
  metadata: { name, namespace: NAMESPACE },
  spec,
})

const KUBECTL_IMAGE = 'localhost/kubectl:test'

async function startWorldWithKubectlImage(): Promise<K3sWorld> {
  const dir = mkdtempSync(join(tmpdir(), 'kobe-image-'))
  const [files, archive] = [join(dir, 'files'), join(dir, 'kubectl.tar')]
  try {
    cpSync(KUBECTL, join(files, 'kubectl'))
    packImage({ files, archive, name: KUBECTL_IMAGE, config: { Entrypoint: ['/kubectl'], User: '65534' } })
    return await startK3sWorld({ images: [archive] })
  } finally {
    rmSync(dir, { recursive: true })
  }
}

const PROTOCOLS = ['WebSocket', 'SPDY'] as const
type Protocol = (typeof PROTOCOLS)[number]
/** kubectl falls back to SPDY without a word; its log of the handshake (-v=6) shows which one it got. */
const HANDSHAKE = { WebSocket: /verb="GET".*status="101 /, SPDY: /verb="POST".*status="101 / }

describe.runIf(needs('kubectl', 'k3s'))('inside a k3s member', { timeout: K3S_TEST_MS }, () => {
  let world: K3sWorld
  let lease: K3sLease
  let web: string
  const messages = new Set<string>()

  beforeAll(async () => {
    world = await startWorldWithKubectlImage()
    world.instances.on(({ object }) => messages.add(`${object.status?.phase}: ${object.status?.message}`))
    await world.apply(
      bootstrap('seed', {
        // Its Secret is missing until the test has seen the gate say so.
        files: {
          'echo.yaml': workload('DaemonSet', 'echo', 'while read line; do echo "got $line"; done', {
            stdin: true,
            envFrom: [{ secretRef: { name: 'late' } }],
          }),
        },
        job: {
          image: KUBECTL_IMAGE,
          args: ['create', 'configmap', '{{name}}', '--from-literal=by=$(WHO)'],
          env: { WHO: 'job' },
        },
      }),
      bootstrap('confined', {
        job: { image: BUSYBOX, command: ['test', '!', '-e', '/var/run/secrets/kubernetes.io'] },
      }),
    )
    await world.makePool('full', {
      scaling: { minReady: 1, maxClusters: 1 },
      addons: [
        {
          name: 'web',
          manifest: workload('Deployment', 'web', SERVE, {
            readinessProbe: { httpGet: { port: 8080 }, periodSeconds: 1 },
          }),
        },
      ],
      bootstraps: [{ name: 'seed', params: { name: 'seeded' } }, { name: 'confined' }],
      readinessGates: [
        { type: 'NodesReady', count: 1 },
        ...['AddonsReady', 'DNSHealthy', 'InClusterToken', 'SchedulingProbe'].map((type) => ({ type })),
        { type: 'DeploymentReady', name: 'web', namespace: 'default' },
        { type: 'DaemonSetReady', name: 'echo', namespace: 'default' },
      ],
    })
  }, K3S_TEST_MS)
  afterAll(async () => {
    say([...messages].join('\n'))
    await world?.dispose()
  }, K3S_TEST_MS)

  const memberSays = (pattern: RegExp) =>
    world.until(`a member says ${pattern}`, () => [...messages].some((message) => pattern.test(message)))

  function over(protocol: Protocol) {
    const on = String(protocol === 'WebSocket')
    const env = {
      ...world.kobe.env,
      KUBECONFIG: lease.kubeconfigPath,
      KUBECTL_REMOTE_COMMAND_WEBSOCKETS: on,
      KUBECTL_PORT_FORWARD_WEBSOCKETS: on,
    }
    return { env, timeoutMs: K3S_STEP_MS }
  }

  /** Starts kubectl and waits until it has printed this. */
  async function stream(protocol: Protocol, args: readonly string[], printed: RegExp): Promise<Running> {
    const running = start(KUBECTL, ['-v=6', ...args], over(protocol))
    onTestFinished(() => {
      running.child.kill()
    })
    await expect.poll(running.output, { timeout: 60_000 }).toMatch(printed)
    return running
  }

  test('a gate says what holds its pods, and bootstrap jobs run after the gates, once each despite a restart', async () => {
    await memberSays(/gate DaemonSetReady: 0 of 1 .*secret "late" not found/)
    expect(await world.host('get', 'jobs', '-o', 'name')).toBe('')
    const admin = join(world.kobe.dir, 'admin.kubeconfig')
    writeFileSync(
      admin,
      await world.host('get', 'secret', 'pool-full-1-kubeconfig', '-o', 'jsonpath={.data.kubeconfig}'),
      'base64',
    )
    expect(
      await run(KUBECTL, ['--kubeconfig', admin, 'create', 'secret', 'generic', 'late'], { env: world.kobe.env }),
    ).toMatchObject({ code: 0 })
    await memberSays(/bootstrap seed: Job .* has not finished/)
    await world.killOperator()
    await world.startOperator()

    lease = await world.lease('full')
    // A job that ran twice would have failed on its own ConfigMap, and the member would have been replaced.
    expect(lease.cluster_name).toBe('pool-full-1')
    expect(await world.host('get', 'jobs', '-o', 'jsonpath={.items[*].status.succeeded}')).toBe('1 1')
    expect(await lease.kubectl(['get', 'configmap', 'seeded', '-o', 'jsonpath={.data.by}'])).toBe('job')
    expect(await lease.kubectl(['get', 'pods', '-A'])).not.toContain('kobe-readiness-probe')
    web = await lease.kubectl(['get', 'pods', '-l', 'app=web', '-o', 'jsonpath={.items[0].metadata.name}'])
  })

  describe.each(PROTOCOLS)('over %s', (protocol) => {
    test('exec carries stdin, stdout, stderr and the exit code', async () => {
      const args = ['-v=6', 'exec', '-i', web, '--', 'sh', '-c', 'tr a-z A-Z; echo $((6*7))nd >&2; exit 7']
      const result = await run(KUBECTL, args, { ...over(protocol), input: 'quiet' })
      expect(result).toMatchObject({ code: 7, stdout: 'QUIET', stderr: expect.stringContaining('42nd') })
      expect(result.stderr).toMatch(HANDSHAKE[protocol])
    })

    test('attach reaches the main process in both directions', async () => {
      expect((await stream(protocol, ['attach', web], /tick \d+/)).output()).toMatch(HANDSHAKE[protocol])
      await lease.kubectl(['attach', '-i', 'daemonset/echo'], { ...over(protocol), input: `${protocol}\n` })
      await eventually('it has read the line', 60_000, async () =>
        (await lease.kubectl(['logs', 'daemonset/echo'])).includes(`got ${protocol}`),
      )
    })

    test('port-forward serves connections side by side', async () => {
      const listening = /Forwarding from (127\.0\.0\.1:\d+)/
      const { output } = await stream(protocol, ['port-forward', web, ':8080'], listening)
      const get = async () => (await fetch(`http://${listening.exec(output())?.[1]}`)).text()
      expect(await Promise.all([get(), get(), get()])).toEqual(['hello\n', 'hello\n', 'hello\n'])
      expect(output()).toMatch(HANDSHAKE[protocol])
    })

    test('cp takes 8 MiB in and out unchanged', async () => {
      const file = join(world.kobe.dir, protocol)
      const bytes = randomBytes(8 << 20)
      writeFileSync(file, bytes)
      await lease.kubectl(['cp', file, `${web}:www/${protocol}`], over(protocol))
      await lease.kubectl(['cp', `${web}:www/${protocol}`, `${file}.back`], over(protocol))
      expect(readFileSync(`${file}.back`).equals(bytes)).toBe(true)
    })

    test('debug attaches to an ephemeral container that sees the processes of its target', async () => {
      const args = [
        'debug',
        web,
        '--attach',
        '--profile=baseline',
        '--target=main',
        `--image=${BUSYBOX}`,
        '--',
        'sh',
        '-c',
        'while sleep 1; do ps; done',
      ]
      expect((await stream(protocol, args, /httpd -p 8080/)).output()).toMatch(HANDSHAKE[protocol])
    })
  })

  test('logs -f delivers lines that are written after it began', async () => {
    await stream('SPDY', ['logs', '-f', '--tail=0', web], /tick \d+\ntick \d+/)
  })

  test('a ServiceAccount may exec only once it has the right', async () => {
    const token = `--token=${(await lease.kubectl(['create', 'token', 'default'])).trim()}`
    const grant = async (name: string, resource: string) => {
      await lease.kubectl(['create', 'role', name, '--verb=get,create', `--resource=${resource}`])
      await lease.kubectl(['create', 'rolebinding', name, `--role=${name}`, '--serviceaccount=default:default'])
    }
    const exec = (protocol: Protocol) => lease.kubectl([token, 'exec', web, '--', 'echo', 'in'], over(protocol))
    await grant('look', 'pods')
    await eventually('it sees the pod, without the path', 30_000, () =>
      lease.kubectl([token, 'get', '--raw', `/api/v1/namespaces/default/pods/${web}`]),
    )
    for (const protocol of PROTOCOLS) await expect(exec(protocol)).rejects.toThrow(/cannot \w+ resource "pods\/exec"/)
    await grant('enter', 'pods/exec')
    for (const protocol of PROTOCOLS) expect(await eventually('it gets in', 30_000, () => exec(protocol))).toBe('in\n')
  })

  test('the end of the lease cuts every stream, and the Jobs go with the member', async () => {
    const streams = await Promise.all([
      stream('SPDY', ['logs', '-f', web], /tick/),
      ...PROTOCOLS.flatMap((protocol) => [
        stream(protocol, ['exec', web, '--', 'sh', '-c', 'cat /www/index.html; sleep 3600'], /hello/),
        stream(protocol, ['attach', web], /tick/),
        stream(protocol, ['port-forward', web, ':8080'], /Forwarding from/),
      ]),
    ])
    await world.patchPool('full', { scaling: { minReady: 0 } })
    expect(streams.filter(({ child }) => child.exitCode !== null)).toEqual([])
    await world.kobe.cliOk('release', lease.id)
    await Promise.all(streams.map(({ exited }) => exited))
    // The audit log tells a cut by the proxy from a member that merely went away.
    await expect.poll(() => world.kobe.log().match(/"cut":true/g)?.length, { timeout: 30_000 }).toBe(streams.length)
    await world.clear()
    await world.until('the Jobs are gone', async () => (await world.host('get', 'jobs,pods', '-o', 'name')) === '')
  })

  test('a job that fails takes its member with it and leaves the last line of its log', async () => {
    await world.apply(
      bootstrap('broken', {
        job: { image: BUSYBOX, command: ['sh', '-c', 'echo starting; echo no such chart; exit 3'] },
      }),
    )
    await world.makePool('broken', { ...API_ONLY, bootstraps: [{ name: 'broken' }] })
    await memberSays(/Failed: bootstrap broken: Job .* failed: .*exited with code 3 .*no such chart/)
    await world.until('the pool names the cause', async () =>
      /no such chart/.test(`${(await world.pool('broken')).status?.lastFailureReason}`),
    )
  })
})
