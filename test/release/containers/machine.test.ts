/** A node follows the settings of its engine, and a job's log names what the cluster has ignored. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { nodeImageName } from '../../../src/backends/embedded/container-engine/node-image.ts'
import { ENGINES, type EngineWorld, startEngineWorld } from '../../support/harness/engine-world.ts'
import { sectionOf } from '../../support/harness/manual.ts'
import { needs } from '../../support/needs.ts'

const LOCAL = 'kobe with-lease --local --containers'
const MIRROR = '192.0.2.1:5000'
/** The address of the DNS Service in most clusters, and so the resolver of an engine in a pod. */
const RESOLVER = '10.96.0.10'

const IGNORED = `kubectl create -f - <<END
---
{apiVersion: v1, kind: List, items: [
  {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: deny}, spec: {podSelector: {}}},
  {apiVersion: storage.k8s.io/v1, kind: CSIDriver, metadata: {name: disks.example.com}, spec: {attachRequired: true}},
  {apiVersion: v1, kind: Pod, metadata: {name: mapped}, spec: {hostUsers: false, containers: [{name: a, image: "shop:dev"}]}}]}
END
kubectl delete networkpolicy deny
kubectl create service loadbalancer typo --tcp 80
kubectl create deployment latest --image shop; kubectl autoscale deployment latest --max 2
kubectl create job visit --image shop:dev -- sh -c 'echo still trying; sleep 600'
until kubectl logs job/visit | grep -q trying && kubectl get pods | grep -q ImagePull; do sleep 1; done
kubectl run urgent --image shop:dev --override-type strategic --overrides '{"spec":{"priorityClassName":"system-node-critical","nodeSelector":{"a":"b"}}}'
kubectl wait pod/urgent --for condition=PodScheduled=False
false`

describe.runIf(needs('docker', 'podman')).each(ENGINES)('under %s', (engine) => {
  let world: EngineWorld

  beforeAll(async () => {
    world = await startEngineWorld(engine)
    world.write('registry.json', JSON.stringify({ version: '0.1', storage: { inmemory: {} }, http: { addr: MIRROR } }))
    await world.sh(`ip address add ${RESOLVER}/32 dev lo; echo nameserver ${RESOLVER} > /etc/resolv.conf
      dnsmasq --user=root --group=root --no-resolv --local=/#/ --host-record=outside.test,192.0.2.1
      docker-registry serve registry.json &>registry.log &`)
    if (engine === 'docker')
      await world.restartDocker(
        `--registry-mirror=http://${MIRROR} --insecure-registry=${MIRROR} --default-ulimit=nofile=1024:4096 --https-proxy=http://192.0.2.1:3128 --no-proxy=192.0.2.1`,
      )
    else {
      const plain = `location = "${MIRROR}"\ninsecure = true`
      await world.sh(
        `echo '[[registry]]\nlocation = "docker.io"\n[[registry.mirror]]\n${plain}\n[[registry]]\n${plain}' > /etc/containers/registries.conf`,
      )
    }
    await world.build('shop:dev', 'mirrored')
  }, 180_000)
  afterAll(() => world?.[Symbol.asyncDispose]())

  test("the node pulls through the engine's and the pool's mirrors, and uses a resolver in the usual range of Services", async () => {
    world.write(
      'pool.yaml',
      `kind: ClusterPool\nspec: {cluster: {registryMirrors: {images.test: ["http://${MIRROR}"]}}}`,
    )
    const images = { hub: 'team/shop:1', own: 'images.test/team/shop:1', plain: `${MIRROR}/team/shop:1` }
    const job = [
      ...Object.entries(images).map(([name, image]) => `kubectl run ${name} --image ${image}`),
      'kubectl wait pods --all --for condition=Ready --timeout 90s',
      'kubectl exec hub -- sh -c "ping -c1 outside.test; echo files \\$(ulimit -n)"',
      `${engine} exec $(${engine} ps --quiet) sh -c 'cat /proc/$(pidof containerd)/environ'`,
    ]
    world.write('job.sh', job.join('\n'))
    const output = await world.sh(
      `${engine} tag shop:dev ${images.plain}; ${engine} push ${images.plain}; ${LOCAL} --pool-file pool.yaml -- sh -e job.sh 2>&1`,
    )
    expect(output).toContain('1 packets received')
    expect(output).not.toMatch(/files 1024\n|kobe: warning/)
    expect(output.includes('\0HTTPS_PROXY=http://192.0.2.1:3128')).toBe(engine === 'docker')
  })

  if (engine !== 'docker') return

  test("a job's log names the step at which the start is stuck", async () => {
    const output = await world.sh(`kobe with-lease --local --kubernetes default -- echo leased &>slow.log & job=$!
      signal() { docker exec $(docker ps --quiet) sh -c "until kill -$1 \\$(pidof kubelet); do :; done" 2>/dev/null; }
      until signal STOP; do kill -0 $job; done
      until grep -q 'waits for the node' slow.log; do kill -0 $job; sleep 1; done
      signal CONT; wait $job; cat slow.log`)
    expect(output).toMatch(/waiting - the cluster is starting, and waits for the node \S+\n.*^leased/ms)
  })

  test('the guide deploys from a local registry', async () => {
    // Debian's build of the same program stands in for the image.
    await world.sh(`cd $(mktemp -d); cp /usr/bin/docker-registry .; sed s/192.0.2.1// /work/registry.json > config.json
      printf 'FROM ${nodeImageName()}\nCOPY . /\nENTRYPOINT ["/docker-registry", "serve", "/config.json"]' > Dockerfile; docker build --tag registry:2 .`)
    await world.follow(sectionOf('docs/guides/run-your-image.md', 'Deploy from a local registry'))
  })

  test("a job's end names what nothing acted on, and why the job failed", async () => {
    world.write('pool.yaml', 'kind: ClusterPool\nspec: {cluster: {version: v1.35.0}}')
    world.write('job.sh', IGNORED)
    const { code, stderr } = await world.attempt(
      `docker tag shop:dev shop; ${LOCAL} --ignore-network-policies --pool-file pool.yaml --load shop:dev --load shop --report-dir reports -- sh -e job.sh`,
    )
    const expected = [
      'v1.35.0 only sets what /version reports',
      'enforcement is turned off (NetworkPolicy default/deny)',
      'no workload was scaled',
      'VolumeAttachments',
      'hostUsers: false',
      'does not preempt',
      'no pod has the labels app=typo',
      'pass --kubernetes VERSION',
      'is on the node, but imagePullPolicy is Always',
      'jobs default/visit: its log ends with: still trying',
    ]
    expect([code, expected.filter((text) => !stderr.includes(text))], stderr).toEqual([1, []])
    expect(stderr).not.toMatch(/cgroup/i)
  })
})
