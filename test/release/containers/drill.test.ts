/** Workers, their power, and drills. KOBE_TEST_DRILLS=10 repeats the drills with and without a delay or a budget that often. */

import { afterAll, assert, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import type { DrillResult } from '../../../src/core/drill/judge-drill.ts'
import type { EngineWorld } from '../../support/harness/engine-world.ts'
import { startEngineWorld, UP } from '../../support/harness/engine-world.ts'
import { blocksOf } from '../../support/harness/manual.ts'
import { needs } from '../../support/needs.ts'
import { until } from '../../support/run.ts'

const GUIDE = 'docs/guides/drill.md'
const LOCAL = 'kobe with-lease --local --kubernetes default'
const DRILL = 'kobe node drill --url http://shop/'
const ROUNDS = Array.from({ length: Number(process.env['KOBE_TEST_DRILLS'] ?? 1) }, (_, at) => at + 1)
const WORKERS = ['worker-1', 'worker-2']

/** Edits of the guide's manifest, for `sed`. */
const NO_BUDGET = '/^apiVersion: policy/,/^---/d'
/** The pods need longer to start than a worker needs to restart. */
const SLOW_START =
  's|image: shop:dev|&\\n          command: [sh, -c, "trap exit TERM; sleep 20; httpd -f -p 8080 -h /www \\& wait"]|'
/** Each request takes three seconds, so the server stops while some are open. */
const DROPS_REQUESTS = 's/seconds: 5/seconds: 3/; s/shop:dev/slow:dev/'
const SLOW_PAGE = `#!/bin/sh
sleep 3
printf 'Content-Type: text/plain\\r\\nContent-Length: 2\\r\\n\\r\\nok'
`

const DATABASE = `
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: kv}
spec: {maxUnavailable: 1, selector: {matchLabels: {app: kv}}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kv}
spec:
  replicas: 3
  selector: {matchLabels: {app: kv}}
  volumeClaimTemplates:
    - metadata: {name: data, labels: {app: kv}}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  template:
    metadata: {labels: {app: kv}}
    spec:
      containers: [{name: kv, image: 'shop:dev', volumeMounts: [{name: data, mountPath: /data}]}]
`

async function startShop(): Promise<EngineWorld> {
  const world = await startEngineWorld('docker')
  for (const { file, lines } of blocksOf(GUIDE)) if (file) world.write(file, `${lines.join('\n')}\n`)
  await world.sh(
    `docker build --quiet --tag shop:dev .; echo '          lifecycle: {preStop: {sleep: {seconds: 5}}}' >> shop.yaml`,
  )
  return world
}

describe.runIf(needs('docker'))('under docker', { timeout: 400_000 }, () => {
  let world: EngineWorld
  const sh = (script: string) => world.sh(script)
  const afterTest = (script: string) =>
    onTestFinished(async () => {
      await sh(script)
    })
  const bootIds = () => sh('kubectl get nodes -o jsonpath={..bootID}')
  const onControlNode = (command: string) => `docker exec $(docker ps --quiet) ${command}`
  const install = (edit = '') =>
    sh(`kubectl delete deployment,poddisruptionbudget shop --ignore-not-found --cascade=foreground
      sed '${edit}' shop.yaml | kubectl apply -f -; kubectl rollout status deployment/shop --timeout 2m`)

  async function drill(edit: string, url = 'http://shop/', options = '') {
    await install(edit)
    const { code, stdout, stderr } = await world.attempt(`kobe node drill --url ${url} -o json ${options}`)
    const line = stdout.split('\n').find((one) => one.includes('"event":"drill"')) ?? assert.fail(stdout + stderr)
    const {
      urls: [calls],
      workers,
    }: DrillResult = JSON.parse(line)
    console.info(`${edit || 'unchanged'}: ${calls!.failed} of ${calls!.requests} requests failed`)
    expect(workers, stderr).toEqual(WORKERS.map((name) => ({ name, restarted: true })))
    expect(calls!.requests).toBeGreaterThan(100)
    return { outcome: [code, ...calls!.causes.map(({ reason }) => reason)], line }
  }

  beforeAll(async () => {
    world = await startShop()
    world.write('pool.yaml', 'kind: ClusterPool\nspec: {size: 1, maxClusters: 1}')
    await sh(`${UP} --kubernetes default --nodes 3 --pool-file pool.yaml
      kobe lease containers --name dev --ttl 2h --kubeconfig ~/.kube/config; kobe load dev --image shop:dev`)
  }, 400_000)
  afterAll(() => world?.[Symbol.asyncDispose]())

  test('a call before its Service exists does not break a later call from the same port', async () => {
    const script = `net.connect({ host: "10.96.0.77", port: 80, localPort: 9999, timeout: 1000 }, () => process.exit(console.log("connected")))
      .on("error", () => process.exit()).on("timeout", () => process.exit())`
    const call = onControlNode(`node -e '${script}'`)
    expect(await sh(call)).toBe('')
    await install('s/^  ports:/  clusterIP: 10.96.0.77\\n&/')
    await world.untilPrints(call.replace('9999', '0'), 'connected')
    expect(await sh(call)).toBe('connected')
  })

  test('other clusters, the control node, and a URL that does not answer are refused', async () => {
    const before = await bootIds()
    const refusals = {
      [`${DRILL} --kubeconfig .kobe/host.kubeconfig`]: 'not a cluster whose workers Kobe can switch',
      'kobe node power stop worker-1 --kubeconfig .kobe/host.kubeconfig': 'not a cluster whose workers Kobe can switch',
      'kobe node power stop pool-containers-1': 'it is not a worker',
      'kobe node drill --url http://typo/': 'typo is not a Service',
      [`kubectl cordon worker-1; trap 'kubectl uncordon worker-1' EXIT; ${DRILL}`]: 'worker-1 is cordoned',
      [`${DRILL}missing`]: 'HTTP 404',
      [`${LOCAL} --nodes 2 -- ${DRILL}`]: 'the cluster has 1 worker',
    }
    for (const [command, text] of Object.entries(refusals))
      expect(await world.attempt(command)).toMatchObject({ code: 11, stderr: expect.stringContaining(text) })
    expect(await bootIds()).toBe(before)
  })

  test.each([
    ['OneReplica', 's/replicas: 2/replicas: 1/'],
    ['NoReadinessProbe', '/readinessProbe/d'],
  ])('the drill fails, and names %s', async (reason, edit) => {
    const { outcome, line } = await drill(edit)
    expect(outcome, line).toEqual([9, reason])
  })

  test.each(ROUNDS)('the drill fails without a delay, and passes with it (round %i)', async () => {
    const broken = await drill('/lifecycle/d')
    expect(broken.outcome, broken.line).toEqual([9, 'NoStopDelay'])
    const mended = await drill('')
    expect(mended.outcome, mended.line).toEqual([0])
  })

  test.each(ROUNDS)('slow pods fail without a budget, and pass with one (round %i)', async () => {
    const broken = await drill(`${SLOW_START}; ${NO_BUDGET}`)
    expect(broken.outcome, broken.line).toEqual([9, 'NoBudget'])
    const mended = await drill(SLOW_START)
    expect(mended.outcome, mended.line).toEqual([0])
  })

  test('--careful lets slow pods pass without a budget, and warns of it', async () => {
    const { outcome, line } = await drill(`${SLOW_START}; ${NO_BUDGET}`, 'http://shop/', '--careful')
    expect(outcome, line).toEqual([0])
    expect(line).toContain('default/shop has no PodDisruptionBudget')
  })

  test('a Service that the URL does not use is not blamed for dropped requests', async () => {
    afterTest('kubectl delete namespace tools')
    world.write('slow', SLOW_PAGE)
    world.write('slow.Dockerfile', 'FROM shop:dev\nCOPY slow /www/cgi-bin/')
    await sh(
      'chmod +x slow; docker build --quiet --tag slow:dev --file slow.Dockerfile .; kobe load dev --image slow:dev',
    )
    await sh(`kubectl create namespace tools; kubectl -n tools create deployment docs --image shop:dev --port 8080
      kubectl -n tools expose deployment docs; kubectl -n tools rollout status deployment/docs --timeout 2m`)
    const { outcome, line } = await drill(DROPS_REQUESTS, 'http://shop/cgi-bin/slow')
    expect(line).toContain('"pod":"tools/docs-')
    expect(outcome, line).toEqual([9])
  })

  test('a drain that claims and a budget would block is refused at once', async () => {
    afterTest('kubectl delete -f kv.yaml; kubectl delete pvc --selector app=kv')
    world.write('kv.yaml', DATABASE)
    await install()
    await sh('kubectl apply -f kv.yaml; kubectl rollout status statefulset/kv --timeout 2m')
    const before = await bootIds()
    expect(await world.attempt(DRILL)).toMatchObject({
      code: 11,
      stderr: expect.stringMatching(/default\/kv-\d.*--nodes\s+4/s),
    })
    expect(await bootIds()).toBe(before)
  })

  test('a budget that allows no eviction is refused, with the flag that start-first needs', async () => {
    await install('s/maxUnavailable: 1/maxUnavailable: 0/')
    afterTest('kubectl delete poddisruptionbudget shop')
    expect(await world.attempt(DRILL)).toMatchObject({
      code: 11,
      stderr: expect.stringMatching(/start-first.*--careful/s),
    })
  })

  test('each worker has traffic, DNS, logs and exec, and a claim that keeps its data through a restart', async () => {
    afterTest('kubectl delete pods,services on-worker-1 on-worker-2')
    const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } }
    for (const name of WORKERS) {
      const command = [
        'sh',
        '-c',
        'trap exit TERM; echo boot >> /data/index.html; echo started; httpd -f -h /data & wait',
      ]
      const spec = {
        nodeSelector: { 'kubernetes.io/hostname': name },
        containers: [{ name, image: 'shop:dev', command, volumeMounts: [{ name, mountPath: '/data' }] }],
        volumes: [{ name, ephemeral: { volumeClaimTemplate: { spec: claim } } }],
      }
      await sh(
        `kubectl run on-${name} --image shop:dev --overrides '${JSON.stringify({ spec })}'; kubectl expose pod on-${name} --port 80`,
      )
    }
    // The short name is also the pod's host name, under which it would reach itself before it is Ready.
    const visit = (from: string, to: string) =>
      `kubectl exec on-${from} -- timeout 5 wget -qO- http://on-${to}.default.svc.cluster.local`
    for (const from of WORKERS) {
      for (const to of WORKERS) await world.untilPrints(visit(from, to), 'boot')
      expect(await sh(`kubectl logs on-${from}`)).toBe('started')
    }
    const before = await bootIds()
    expect(await sh('kobe node power stop worker-1; ! kobe load dev --image shop:dev 2>&1')).toContain(
      'kobe node power start worker-1',
    )
    expect(await sh(`! ${DRILL} 2>&1`)).toContain('worker-1 is off')
    await sh('kobe node power start worker-1')
    expect(await bootIds()).not.toBe(before)
    await world.untilPrints(visit('worker-2', 'worker-1'), 'boot\nboot')
  })

  test('a crashed worker is reported, and starts again', async () => {
    await sh(onControlNode("runc exec worker-2 sh -c 'kill -9 $(pidof kubelet)' || true"))
    await world.untilPrints('kubectl get events', 'worker-2 has crashed: kubelet was killed')
    expect(await sh('kobe node power start worker-2')).toContain('worker-2 is Ready')
  })

  test('a killed drill ends in the cluster too', async () => {
    await install()
    await sh(
      `${DRILL} &>killed.log & until kubectl get nodes | grep -q SchedulingDisabled; do kill -0 $!; sleep 0.2; done; kill -9 $!`,
    )
    expect(await sh(`! ${DRILL} 2>&1`)).toContain('another drill is running')
    await world.untilPrints(`! ${DRILL} 2>&1`, 'kobe node maintain --abort --yes')
  })

  test('kill -9 of --local during a drill leaves no container, volume or cgroup', async () => {
    await sh('kobe down --purge')
    const before = await world.inventory()
    const cgroups = 'find /sys/fs/cgroup -type d -name machines 2>/dev/null || true'
    const during = await sh(`setsid ${LOCAL} --nodes 3 --load shop:dev -- sh drill.sh &>local.log &
      until grep -q 'worker-1 is Ready' local.log; do kill -0 $!; sleep 0.2; done; ${cgroups}; kill -9 -- -$!`)
    expect(during).toContain('/machines')
    await until(
      'nothing is left',
      async () => (await world.inventory()) === before && (await sh(cgroups)) === '',
      60_000,
    )
  })
})

test.runIf(needs('podman'))('the guide works under podman', { timeout: 600_000 }, async () => {
  await using world = await startEngineWorld('podman')
  await world.follow(GUIDE)
})
