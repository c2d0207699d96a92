/** Rotations to good and bad images through the provider `webhook`, on real kubelets that serve requests. Each test stands alone. */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { CONFIG_MAPS } from '../../../src/api/builtin/core.ts'
import { NODES } from '../../../src/api/builtin/node.ts'
import { hasReadyCondition } from '../../../src/api/node-facts.ts'
import { Label } from '../../../src/api/v1alpha1/labels.ts'
import { refOf } from '../../../src/kube/client/request-path.ts'
import { scraping, startPrometheus } from '../../support/harness/prometheus.ts'
import { addressOf } from '../../support/harness/real-nodes/request.ts'
import {
  CLIENT_NODE,
  type Deployed,
  deployServices,
  LOOP_METRICS,
  MACHINE_VOLUME,
  type Service,
  startServiceNodes,
} from '../../support/harness/real-nodes/services.ts'
import { addKobe, DRIVER, driverEnv, PATIENCE_MS, type RealNodes } from '../../support/harness/real-nodes/world.ts'
import { needs } from '../../support/needs.ts'
import { ok, until } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const FIRST_WORKERS = ['node2', 'node3']
const FROZEN = 8
const CRASHES = 'crashes'
const FAILS_REQUESTS = 'fails-requests'
const BAD_IMAGES = [CRASHES, FAILS_REQUESTS]

/** A pod crashes late enough to have been Ready, and early enough for the soak to see that. */
const SOAK = '12s'
const CRASH_SECONDS = 6

/** Without an index.html the server answers 404, which its probe does not notice. When it is stopped, it logs a last line on its node. */
const SHOP: Service = {
  ...{ name: 'shop', kind: 'Deployment', pods: 4, startSeconds: 1 },
  prelude: `trap 'echo "$HOSTNAME has stopped" >>/machine/shop.log; exit' TERM
case $(cat /machine/image) in
  ${CRASHES}) sleep 1; timeout ${CRASH_SECONDS} httpd -f -p 8080 -h /tmp; exit 1 ;;
  ${FAILS_REQUESTS}) rm /tmp/index.html ;;
esac`,
}

/** The shipper sends its node's log only when it is stopped, so a machine that is just switched off loses all of it. */
const logShipping = (collector: string): string => `
apiVersion: v1
kind: Pod
metadata: {name: collector}
spec:
  nodeName: ${CLIENT_NODE}
  hostNetwork: true
  containers:
    - name: collector
      image: busybox:1.35
      command: [sh, -c, "touch /tmp/lines; nc -ll -p 9200 -e sh -c 'cat >>/tmp/lines'"]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: shipper}
spec:
  selector: {matchLabels: {app: shipper}}
  template:
    metadata: {labels: {app: shipper}}
    spec:
      volumes: [${JSON.stringify(MACHINE_VOLUME)}]
      containers:
        - name: shipper
          image: busybox:1.35
          command: [sh, -c, "trap 'nc ${collector} 9200 </machine/shop.log; exit' TERM; sleep infinity & wait"]
          volumeMounts: [{name: ${MACHINE_VOLUME.name}, mountPath: /machine}]
`

describe.runIf(needs('kubectl', 'cluster', 'prometheus'))('rotating real workers', { timeout: PATIENCE_MS }, () => {
  const cleanup = new AsyncDisposableStack()
  let world: RealNodes
  let prometheus: string
  let services: Deployed
  /** The workers with which the running test began. */
  let old: string[]

  const kubectl = (line: string) => world.cluster.kubectl(line.split(' '))
  const driver = (...args: string[]) => ok(DRIVER, args, { env: driverEnv(world) })
  const workers = () =>
    world.nodes
      .list()
      .map(({ metadata }) => metadata.name)
      .filter((name) => name !== CLIENT_NODE)
      .sort()
  const cordoned = () => workers().filter((name) => world.node(name)?.spec?.unschedulable)
  const takesPods = (name: string) => hasReadyCondition(world.node(name)) && !world.node(name)?.spec?.taints?.length
  const hasBadImage = (name: string) =>
    !FIRST_WORKERS.includes(name) && BAD_IMAGES.includes(world.machines.image(name)!)

  beforeAll(async () => {
    world = await addKobe(cleanup, await startServiceNodes(cleanup, [], FIRST_WORKERS))
    const client = addressOf(world.node(CLIENT_NODE)!)
    const place = { network: world.machines.network(CLIENT_NODE), address: `${client}:9090` }
    prometheus = await startPrometheus(cleanup, scraping(`${LOOP_METRICS.host}:${LOOP_METRICS.port}`), place)
    await world.cluster.kubectl(['create', '-f', '-'], { input: logShipping(client) })
    await kubectl('wait --for=condition=Ready pod/collector')
  }, PATIENCE_MS)
  afterAll(() => cleanup.disposeAsync(), PATIENCE_MS)

  // An earlier test may have left machines with a bad image, or too few with a good one.
  beforeEach(async ({ onTestFailed }) => {
    for (const name of workers().filter(hasBadImage)) {
      await driver('terminate', name)
      await world.client.delete(NODES, { name })
      await until(`${name} is gone`, () => !workers().includes(name))
    }
    for (let count = workers().length; count < FIRST_WORKERS.length; count++)
      await driver('create', `spare-${Date.now()}`)
    await until('the workers take pods', () => workers().filter(takesPods).length === FIRST_WORKERS.length)
    await kubectl('rollout status daemonset/shipper')
    old = workers()
    services = await deployServices(world, [SHOP])
    expect(services.nodesOf(SHOP.name)).toEqual(old)
    onTestFailed(() =>
      say(
        world
          .webhookLog()
          .split('\n')
          .filter((line) => /Z (create|terminate) /.test(line))
          .join('\n'),
      ),
    )
  }, PATIENCE_MS)

  afterEach(async () => {
    say(await kubectl('get nodes,pods -o wide'))
    await world.unregister()
    await world.onHost(async (host) => {
      const { items } = await host.list(CONFIG_MAPS, { labelSelector: `${Label.trigger}=freeze` })
      for (const freeze of items) await host.delete(CONFIG_MAPS, refOf(freeze))
    })
    await services[Symbol.asyncDispose]()
  }, PATIENCE_MS)

  /** Rotates the workers under traffic, until the rotation ends or freezes. Only the image that needs a service check gets one. */
  async function rotate(image: string, maxSurge: number) {
    const query = `sum(rate(http_requests_total{service="${SHOP.name}",code!="200"}[4s])) or vector(0)`
    const errors = { url: prometheus, query, is: 'AtMost', value: 0 } as const
    await world.register('webhook', {
      nodeGroups: [{ name: 'workers', type: 'worker' }],
      pace: { soakTime: SOAK },
      // A crashing pod makes its node suspect only after this time. It also has to cover a boot and a drain.
      nodeTimeout: '60s',
      healthChecks:
        image === FAILS_REQUESTS ? [{ name: 'errors', type: 'prometheus', role: 'Service', prometheus: errors }] : [],
    })
    await world.patchSpec('lab', { provider: { webhook: { allowTerminate: true } } })
    const nodes = old.map((name) => `--node ${name}`).join(' ')
    let result = { code: -1, output: '' }
    const [shop] = await services.measure(async () => {
      result = await world.cli(`node rotate lab --image ${image} ${nodes} --max-surge ${maxSurge} --exit-on-freeze`)
    })
    say(`${shop!.failures.length} of ${shop!.requests} requests failed`)
    expect(shop!.requests).toBeGreaterThan(0)
    return { ...result, ...shop!, lost: old.filter((name) => !world.machines.runs(name)) }
  }

  test('a good image costs no request, and the log shipper delivers the last line of each pod', async () => {
    const lastLines = services.pods
      .list()
      .filter(({ metadata }) => metadata.labels?.['app'] === SHOP.name)
      .map(({ metadata }) => `${metadata.name} has stopped`)
    const { code, failures, lost } = await rotate('good', 1)
    expect({ code, failures, lost }).toEqual({ code: 0, failures: [], lost: old })
    expect([workers().map(world.machines.image), cordoned(), services.unsettled()]).toEqual([['good', 'good'], [], []])
    const delivered = (await kubectl('exec collector -- cat /tmp/lines')).split('\n')
    expect(lastLines).toHaveLength(SHOP.pods)
    expect(delivered).toEqual(expect.arrayContaining(lastLines))
  })

  test.for([
    [CRASHES, 1, 0],
    [FAILS_REQUESTS, 1, 0],
    [CRASHES, 0, 1],
    [FAILS_REQUESTS, 0, 1],
  ] as const)(
    'the image %s with a surge of %i costs %i of the old machines, and the pods return before the freeze',
    async ([image, maxSurge, cost]) => {
      const { code, output, lost, fewestReady } = await rotate(image, maxSurge)
      const [suspect, ...further] = workers().filter(hasBadImage)
      expect.soft({ code, lost: lost.length, further }).toEqual({ code: FROZEN, lost: cost, further: [] })
      expect.soft(output).toMatch(new RegExp(`suspect.*\\b${suspect}\\b`, 'i'))
      expect.soft([cordoned(), world.machines.runs(suspect!)]).toEqual([[suspect], true])
      expect.soft(services.unsettled(), 'services that are not whole at the freeze').toEqual([])
      expect.soft(old).toEqual(expect.arrayContaining(services.nodesOf(SHOP.name)))
      expect.soft(fewestReady, 'the fewest Ready pods at any time').toBe(SHOP.pods - 1)
    },
  )
})
