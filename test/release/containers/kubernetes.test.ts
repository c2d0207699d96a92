/** Members with upstream's control plane. The tests of the pool build on each other. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { testKubernetes } from '../../../scripts/assets/kubernetes.ts'
import { kubernetesMirror, mirroredVersions } from '../../../scripts/assets/kubernetes-mirror.ts'
import { DEFAULT_KUBERNETES, minorOf } from '../../../src/api/kubernetes-versions.ts'
import { KUBERNETES_PROGRAMS } from '../../../src/backends/embedded/container-engine/kubernetes-programs.ts'
import type { EngineWorld } from '../../support/harness/engine-world.ts'
import { startEngineWorld, UP } from '../../support/harness/engine-world.ts'
import { blocksOf, sectionOf } from '../../support/harness/manual.ts'
import { blockOnTestedKubernetes } from '../../support/harness/tested-version.ts'
import { needs } from '../../support/needs.ts'
import { ROOT } from '../../support/run.ts'

const MIRROR = `KOBE_KUBERNETES_MIRROR=${kubernetesMirror()}`
const VERSION = testKubernetes()
const MOVE_FROM_KIND = blocksOf('docs/guides/move-from-kind.md').map(blockOnTestedKubernetes)
const HOST = 'kubectl --kubeconfig .kobe/host.kubeconfig -n kobe-system'
const POOL = `kind: ClusterPool
spec:
  size: 1
  addons: [{name: greeting, manifest: '{apiVersion: v1, kind: ConfigMap, metadata: {name: greeting, namespace: default}}'}]
  readinessGates: [{type: DNSHealthy}, {type: SchedulingProbe}, {type: InClusterToken}, {type: NodesReady, count: 1}]`

const EXEC_WITH_INPUT = `const { KubeConfig, Exec } = require('${ROOT}/node_modules/@kubernetes/client-node')
const { PassThrough, Readable } = require('stream')
const config = new KubeConfig()
config.loadFromDefault()
const output = new PassThrough().on('data', (text) => console.log(String(text).trim()))
new Exec(config).exec('default', 'with-group', 'main', ['sh', '-c', 'wc -c; exit 3'], output, null, Readable.from(['hello']), false,
  (status) => console.log(status.details.causes[0].message))`

describe.runIf(needs('docker', 'kubernetes-mirror'))('under docker', { timeout: 400_000 }, () => {
  let world: EngineWorld
  const sh = (script: string) => world.sh(script)
  const setVersion = (version: string) =>
    sh(`${HOST} patch clusterpool containers --type merge -p '{"spec":{"cluster":{"version":"${version}"}}}'`)
  const versionOfNextJob = () => sh('kobe with-lease containers -- kubectl get nodes -o jsonpath={..kubeletVersion}')

  beforeAll(async () => {
    world = await startEngineWorld('docker', [ROOT])
  }, 180_000)
  afterAll(() => world?.[Symbol.asyncDispose]())

  test(`the guides' job passes on the default version, which needs no mirror, and on ${VERSION}`, async () => {
    await world.follow(sectionOf('docs/guides/run-your-image.md', 'Test the image in a temporary cluster'))
    await world.follow(MOVE_FROM_KIND, MIRROR)
  })

  test.each([
    ['--containers', DEFAULT_KUBERNETES],
    ['--kubernetes default', DEFAULT_KUBERNETES],
    ...mirroredVersions()
      .filter((version) => ![DEFAULT_KUBERNETES, VERSION, 'v1.31.4', 'v1.32.3'].includes(version))
      .map((version) => [`--kubernetes ${minorOf(version)}`, version]),
  ])('the job passes under %s, whose kubelet reports %s', async (option, version) => {
    const job = "sh -c 'kubectl get nodes -o jsonpath={..kubeletVersion}; sh e2e.sh'"
    const output = await sh(`${MIRROR} kobe with-lease --local ${option} --load shop:dev -- ${job}`)
    expect(output).toMatch(new RegExp(`^${version}.*Welcome to the shop`, 's'))
  })

  describe.each(['1.31', minorOf(VERSION)])('a warm member of %s', (version) => {
    beforeAll(async () => {
      await world.build('shop:dev', 'Welcome')
      world.write('pool.yaml', POOL)
      await sh(`[ ! -e .kobe ] || kobe down --purge; rm -f ~/.kube/config
        [ -e mirror ] || { cp -r ${kubernetesMirror()} mirror; busybox httpd -f -vv -p 127.0.0.1:80 -h mirror &>mirror.log & }
        KOBE_KUBERNETES_MIRROR=http://127.0.0.1 ${UP} --kubernetes ${version} --pool-file pool.yaml
        kobe lease containers --name dev --kubeconfig ~/.kube/config; kobe load dev --image shop:dev; kubectl get configmap greeting
        kubectl apply -f ${import.meta.dirname}/kubernetes.yaml; kubectl wait pods --all --for condition=Ready --timeout 90s`)
    }, 400_000)

    test("admission sees Kubernetes' identities, which have only their own rights", async () => {
      await world.untilPrints(
        '! kubectl run guarded --image shop:dev --labels app=guarded --dry-run=server 2>&1',
        'creators',
      )
      await sh(
        'kubectl create deployment guarded --image shop:dev; kubectl rollout status deployment/guarded --timeout 60s',
      )
      expect(await sh('! kubectl auth can-i list secrets --as system:kube-proxy')).toBe('no')
    })

    test('exec over a WebSocket ends its input', async () => {
      world.write('exec.cjs', EXEC_WITH_INPUT)
      expect(await sh('timeout 30 node exec.cjs')).toBe('5\n3')
    })

    test('an ordinary user needs fsGroup to write to a claim, and the volume goes with the claim', async () => {
      expect(await sh('! kubectl exec without-group -- touch /data/file 2>&1')).toContain('Permission denied')
      expect(await sh("kubectl exec with-group -- sh -c 'touch /data/file; stat -c %g /data/file'")).toBe('2000')
      await sh('kubectl delete pod without-group')
      await world.untilPrints('kubectl get pv -o name | wc -l', '1')
    })

    test('a pod of higher priority preempts another', async () => {
      const spec = {
        priorityClassName: 'high',
        containers: [{ name: 'main', image: 'shop:dev', ports: [{ containerPort: 8080, hostPort: 8080 }] }],
      }
      await sh(`kubectl create priorityclass high --value 1000; kubectl run urgent --image shop:dev --overrides '${JSON.stringify({ spec })}'
        kubectl wait pod/urgent --for condition=Ready --timeout 60s; kubectl wait pod/modest --for delete --timeout 30s`)
      expect(await sh('kubectl get pod modest --ignore-not-found')).toBe('')
    })
  })

  test("Helm 3's wait ends, and two LoadBalancers on one port have their own addresses", async () => {
    await sh(`helm create store; for name in one two; do
      helm install $name store --wait=legacy --timeout 60s --set image.repository=shop,image.tag=dev,service.port=8080,service.type=LoadBalancer; done
      ip route add 100.96.0.0/12 via $(kubectl get pod urgent -o jsonpath={.status.hostIP})`)
    const addresses = new Set((await sh('kubectl get services -o jsonpath={..ingress..ip}')).split(' '))
    expect(addresses.size).toBe(2)
    for (const address of addresses) await world.untilPrints(`curl -sm5 ${address}:8080`, 'Welcome')
  })

  test('an autoscaler adds a replica under load', async () => {
    await sh(`kubectl create deployment busy --image shop:dev -- sh -c 'while :; do :; done'
      kubectl set resources deployment busy --requests cpu=20m --limits cpu=100m; kubectl autoscale deployment busy --max 2
      kubectl wait deployment/busy --for jsonpath={.spec.replicas}=2 --timeout 150s`)
    expect(await sh('kubectl top pods --selector app=busy; kubectl delete deployment busy')).toMatch(
      /busy\S+ +[1-9]\d+m/,
    )
  })

  test('the pool rolls to the default version and is undone, while the leased member keeps serving', async () => {
    await sh(
      'while [ ! -e rolled ]; do kubectl get --raw /api/v1/namespaces/default/pods/urgent:8080/proxy/ || true; sleep 0.5; done &>answers &',
    )
    await setVersion(minorOf(DEFAULT_KUBERNETES))
    await sh('kobe pool status --wait')
    expect(await versionOfNextJob()).toBe(DEFAULT_KUBERNETES)
    await sh('kobe pool undo containers --wait')
    expect(await versionOfNextJob()).toBe(VERSION)
    expect(await sh('touch rolled; sort -u answers')).toBe('Welcome')
  })

  test.each([
    ['cannot be had', '1.31.98', /Kubernetes v1.31.98 is not available: cannot read .*404/],
    ['cannot start', '1.31.99', /kube-apiserver exited with 1: Error: unknown flag/],
  ])('a version that %s fails the upgrade, and the old one keeps serving', async (_what, version, cause) => {
    await sh(`mkdir -p mirror/v1.31.99/bin/linux/amd64; cd $_; for name in ${KUBERNETES_PROGRAMS.join(' ')}; do
      printf '#!/bin/sh\necho Error: unknown flag; echo Usage; exit 1' > $name; sha256sum $name > $name.sha256; done`)
    // The last job has used up the idle member, and without a fallback the old template is not refilled after the edit.
    await world.untilPrints(`${HOST} get clusterinstances -o jsonpath={..phase}`, 'Ready')
    await setVersion(version)
    expect((await sh('! kobe pool status --wait 2>&1')).replace(/\s+/g, ' ')).toMatch(cause)
    expect(await versionOfNextJob()).toBe(VERSION)
    await sh('kobe pool undo containers --wait')
  })

  test('two pools that wait for one version fetch it once', async () => {
    const spec = {
      size: 1,
      maxClusters: 1,
      cluster: { version: '1.32' },
      backend: { embedded: { workloads: 'containers', controlPlane: 'upstream' } },
    }
    const pools = ['left', 'right'].map((name) =>
      JSON.stringify({ apiVersion: 'kobe.kunobi.ninja/v1alpha1', kind: 'ClusterPool', metadata: { name }, spec }),
    )
    await sh(
      `echo '${pools.join('')}' | ${HOST} create -f -; kobe pool wait left --for ready; kobe pool wait right --for ready`,
    )
    expect(await sh("grep -c 'v1.32.3/.*/kubelet$' mirror.log")).toBe('1')
    expect(
      await sh("! kobe with-lease left --load shop:dev --report-dir report -- sh -c 'sh e2e.sh; false'"),
    ).toContain('Welcome')
    expect(await sh(`${HOST} delete clusterpool left right; cat report/*/logs/Node_*_kube-scheduler.log`)).toContain(
      'v1.32.3',
    )
  })

  test('a member whose program ends is lost, and says which', async () => {
    expect(await sh('! kobe save dev saved 2>&1')).toContain('runs containers')
    const job =
      'docker exec $(docker ps --quiet --filter name=kobe-$KOBE_CLUSTER-) sh -c "kill -9 \\$(pidof kube-scheduler)"; sleep 100'
    expect(await sh(`! kobe with-lease containers -- sh -c '${job}' 2>&1`)).toContain('kube-scheduler was killed')
    expect(await sh('kobe down --purge >&2; docker ps --all --quiet')).toBe('')
  })
})

test.runIf(needs('podman', 'kubernetes-mirror'))(
  "the guides' job passes under podman",
  { timeout: 600_000 },
  async () => {
    await using world = await startEngineWorld('podman')
    await world.follow(sectionOf('docs/guides/run-your-image.md', 'Test the image in a temporary cluster'))
    // On a machine with cgroup v1, the guide's own `podman run` would add a warning to the output.
    await world.follow(MOVE_FROM_KIND, MIRROR, 'PODMAN_IGNORE_CGROUPSV1_WARNING=1')
  },
)
