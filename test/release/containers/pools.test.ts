/** The life of members that are containers, beside a container that is not Kobe's. The tests build on each other. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { buildInputs, NODE_BASE } from '../../../scripts/node-image/build-inputs.ts'
import { NODE_IMAGE_FILE, nodeImageName } from '../../../src/backends/embedded/container-engine/node-image.ts'
import { ENGINES, type EngineWorld, startEngineWorld, UP } from '../../support/harness/engine-world.ts'
import { sectionOf } from '../../support/harness/manual.ts'
import { needs } from '../../support/needs.ts'
import { ROOT, until } from '../../support/run.ts'

const LOCAL = 'kobe with-lease --local --containers'
const NEXT = nodeImageName(NODE_BASE)
const RESTART = `KOBE_NODE_BASE=${NODE_BASE} kobe up --detach --containers`
const HOST = 'kubectl --kubeconfig .kobe/host.kubeconfig -n kobe-system'
const POOL = `kind: ClusterPool
spec:
  size: 1
  addons: [{name: greeting, manifest: '{apiVersion: v1, kind: ConfigMap, metadata: {name: greeting, namespace: default}}'}]
  readinessGates: [{type: DNSHealthy}, {type: SchedulingProbe}, {type: InClusterToken}, {type: NodesReady, count: 1}]`

describe.runIf(needs('docker', 'podman')).each(ENGINES)('under %s', (engine) => {
  let world: EngineWorld
  let foreign: string
  const sh = (script: string) => world.sh(script)
  const refusal = (script: string) => sh(`! ${script} 2>&1`)
  const page = (lease: string) =>
    `kubectl --kubeconfig ${lease} get --raw /api/v1/namespaces/default/pods/shop:8080/proxy/`
  const nodes = `${engine} ps --all --quiet --filter label=kobe.kunobi.ninja/launch`
  const containerOf = (lease: string) =>
    sh(`${nodes} --filter name=kobe-$(kubectl --kubeconfig ${lease} get nodes -o jsonpath={..metadata.name})-`)
  const untilClean = () =>
    until('only the foreign container is left', async () => (await world.inventory()) === foreign, 60_000)

  beforeAll(async () => {
    world = await startEngineWorld(engine, [ROOT])
    await sh(
      `${engine} run --detach --name kobe-foreign --label kobe.kunobi.ninja/state=/other --volume /data busybox:1.35 sleep 3600`,
    )
    await sh('install -d -o 1000 /home/ada; echo ada:x:1000:1000::/home/ada:/bin/sh >> /etc/passwd')
    foreign = await world.inventory()
  }, 180_000)
  afterAll(() => world?.[Symbol.asyncDispose]())

  test('a missing engine, one that only a stored setting names, and a missing image, are refused', async () => {
    expect(await refusal(`PATH=/work/bin ${LOCAL} -- true`)).toContain('there is no docker or podman on the PATH')
    if (engine === 'docker') await sh('docker context create other --docker host=tcp://127.0.0.1:1')
    const stored = engine === 'docker' ? 'DOCKER_CONTEXT=other' : 'CONTAINER_CONNECTION=other'
    expect(await refusal(`${stored} ${UP} --containers`)).toContain('is set to another machine')
    expect(await refusal(`${stored} kobe doctor --containers`)).toContain('is set to another machine')
    expect(await refusal(`${LOCAL} --load busybox:1.35@sha256:${'0'.repeat(64)} -- true`)).toContain('has a digest')
    expect(await refusal(`${LOCAL} --load typo:dev -- true`)).toContain('build or pull the image first')
    expect(await refusal(`${LOCAL} --load $(${engine} images --quiet busybox) -- true`)).toContain(
      'is the ID of an image',
    )
    expect(await refusal(`HOME=/home/ada setpriv --reuid 1000 --regid 1000 --clear-groups ${LOCAL} -- true`)).toMatch(
      engine === 'podman' ? 'podman is rootless' : 'permission denied',
    )
  })

  test('the node image is downloaded, unless it is damaged', async () => {
    await sh(
      `mkdir damaged; cp release/SHA256SUMS damaged; echo cut > damaged/${NODE_IMAGE_FILE}; busybox httpd -p 127.0.0.1:80`,
    )
    expect(await refusal(`KOBE_RELEASE=http://127.0.0.1/damaged ${LOCAL} -- true`)).toContain(
      'does not match its checksum',
    )
    expect(await sh(`KOBE_RELEASE=http://127.0.0.1/release ${LOCAL} -- true 2>&1`)).toContain('fetching the node image')
    expect(await world.inventory()).toBe(foreign)
  })

  test('the guides work, and leave nothing', async () => {
    await world.follow(sectionOf('docs/guides/run-your-image.md', 'Test the image in a temporary cluster'))
    await world.follow(
      sectionOf('docs/guides/run-your-image.md', 'Keep clusters warm'),
      'KOBE_STATE_DIR=.kobe-tutorial',
    )
    expect(await world.inventory()).toBe(foreign)
  }, 400_000)

  test('the action starts a cluster and loads the image', async () => {
    const step = (name: string) =>
      `GITLAB_CI=true KOBE_KUBERNETES=1.36 KOBE_LOAD=shop:dev node ${ROOT}/action/generated/main.js ${name} /work/job`
    expect(await sh(`${step('lease')}; . job/variables; sh e2e.sh; ${step('post')}`)).toContain('Welcome to the shop')
    expect(await world.inventory()).toBe(foreign)
  })

  test.each([
    ['the container exists', `[ -n "$(${nodes})" ]`],
    ['the command runs', '[ -e running ]'],
  ])('kill -9 of --local leaves nothing once %s', async (_moment, condition) => {
    await sh(`setsid ${LOCAL} -- sh -c 'touch running; sleep 60' &>local.log &
      until ${condition}; do kill -0 $!; sleep 0.05; done; kill -9 -- -$!; rm -f running`)
    await untilClean()
  })

  test('the next run removes a container that a killed run has never started', async () => {
    await sh(
      `${engine} create --label kobe.kunobi.ninja/state=$(node -p 'n = require(process.argv[1]).node; n.stateDir + "#" + n.owner' /tmp/kobe-*/members/*/member.json) --volume /var busybox:1.35`,
    )
    await sh('kobe with-lease --local -- true')
    expect(await world.inventory()).toBe(foreign)
  })

  test.each([
    ['kill', 'true'],
    ['rm --force', 'sleep 100'],
  ])('a job that loses its container at once by `%s`, and goes on with `%s`, fails', async (how, rest) => {
    const output = await sh(`${LOCAL} -- sh -c '${engine} ${how} $(${nodes}); ${rest}' 2>&1 || echo "exit $?"`)
    expect(output).toMatch(/is lost: its container.*exit 125$/s)
    await untilClean()
  })

  test("the report of a failed job has its pods' logs", async () => {
    const job =
      'kubectl run p --image shop:dev --restart Never --command -- expr 6000 + 789; kubectl wait pod/p --for jsonpath={.status.phase}=Succeeded --timeout 2m'
    await refusal(`${LOCAL} --load shop:dev --report-dir report -- sh -c '${job}; false'`)
    expect(await sh('grep -rhx 6789 report')).toBe('6789')
  })

  test('two leases run different images under one tag', async () => {
    world.write('pool.yaml', POOL)
    await sh(`${UP} --containers --pool-file pool.yaml`)
    for (const name of ['one', 'two']) {
      await world.build('shop:dev', name)
      await sh(`kobe lease containers --name ${name} --kubeconfig ${name}; kobe load ${name} --image shop:dev`)
    }
    for (const name of ['one', 'two']) {
      await sh(`export KUBECONFIG=${name}; kubectl get configmap greeting; kubectl run shop --image shop:dev`)
      await world.untilPrints(page(name), name)
    }
  })

  test('what does not work is refused by name', async () => {
    expect(await refusal('kobe lease --from one')).toContain('workloads: containers cannot be copied')
    expect(await refusal('kobe lease containers --verified')).toContain('with workloads: containers')
    expect(await refusal('kobe save one saved')).toContain('runs containers')
    const patch = `${HOST} patch clusterpool containers --type merge -p '{"spec":{"backend":{"embedded":{"workloads":"simulated"}}}}'`
    expect(await refusal(patch)).toContain('cannot be changed to or from workloads: containers')
  })

  test('a release removes the container and its volume', async () => {
    const id = await containerOf('two')
    const volume = await sh(`${engine} inspect --format '{{range .Mounts}}{{.Name}}{{end}}' ${id}`)
    expect(await world.inventory()).toContain(volume)
    await sh('kobe release two')
    await until('both are gone', async () => !new RegExp(`${id}|${volume}`).test(await world.inventory()))
  })

  test('a leased member survives a stop and a crash of Kobe', async () => {
    expect(await sh('kobe down 2>&1')).toMatch(/leaves \d containers? running/)
    await sh('kobe up --detach --containers')
    expect(await sh(page('one'))).toBe('one')
    await sh(
      `kill -9 $(kobe up --detach | sed -n 's/.*as process \\([0-9]*\\).*/\\1/p'); kobe up --detach --containers`,
    )
    expect(await sh(page('one'))).toBe('one')
  })

  test('another recipe for the node image rolls the pool, while the leased member keeps serving', async () => {
    const [leased, old] = [await containerOf('one'), await sh(nodes)]
    expect(old.split('\n').length).toBeGreaterThan(1)
    const address =
      await sh(`export KUBECONFIG=one; kubectl create service nodeport shop --tcp 8080 --node-port 30080 >&2
      kubectl label pod shop app=shop >&2; kubectl get pod shop -o jsonpath={.status.hostIP}:30080`)
    await world.untilPrints(`curl -sm5 ${address}`, 'one')
    await sh(`while [ ! -e rolled ]; do curl -sm10 ${address} || echo failed; sleep 0.2; done &>answers &
      mkdir next; printf 'FROM ${nodeImageName()}\\nLABEL next=true' > next/Dockerfile; ${engine} build --tag ${NEXT} next
      kobe down; ${RESTART}`)
    await until(
      'the idle member is replaced',
      async () =>
        (await sh(nodes))
          .split('\n')
          .filter((id) => old.includes(id))
          .join() === leased,
    )
    expect(await sh(`${nodes} --filter label=next=true`)).not.toBe('')
    expect(await sh(`touch rolled; ${page('one')} | sort -u - answers`)).toBe('one')
  })

  test('the engine builds the image without a release, unless a program is damaged, and that rolls nothing', async () => {
    const before = await sh(nodes)
    await sh(`kobe down; rm kobe/release-source; ! command -v micromamba
      ${engine} load --input ${buildInputs()}/base.tar; ln -s ${buildInputs()}/mirror mirror
      ${engine} tag ${NEXT} kept; ${engine} rmi ${NEXT}
      cp -rL mirror cut; truncate -s 1000 cut/*/bin/linux/amd64/kubelet`)
    expect(await refusal(`KOBE_KUBERNETES_MIRROR=/work/cut ${RESTART}`)).toContain(
      'kubelet does not match its checksum',
    )
    const mirror = 'KOBE_KUBERNETES_MIRROR=http://127.0.0.1/mirror'
    // The pod waits for its input, because kubectl misses whatever a container prints before it has attached.
    const built = await sh(
      `echo 789 | ${mirror} KOBE_NODE_BASE=${NODE_BASE} ${LOCAL} --load shop:dev -- kubectl run p --image shop:dev --rm -i --restart Never --command -- sh -c 'read n; expr 6000 + $n' 2>&1`,
    )
    expect(built).toMatch(/fetching kubelet.*building the node image: step.*6789/s)
    await sh(`${RESTART}; kobe pool status --wait`)
    expect(await sh(nodes)).toBe(before)
    expect(await sh('kobe doctor || true')).toContain(`container engine: ${engine} answers`)
  }, 400_000)

  test('a start without --containers keeps the lease, and gives no new one', async () => {
    await sh('kobe down; kobe up --detach')
    expect(await sh(page('one'))).toBe('one')
    expect(await refusal('kobe lease containers --wait-timeout 5s')).toContain('started with --containers')
    await sh(`kobe down; ${RESTART}`)
  })

  test('a stopped container is a lost member', async () => {
    await sh(`${engine} stop ${await containerOf('one')}`)
    await world.untilPrints(`${HOST} get clusterleases -o yaml`, 'its container was stopped')
  })

  test('a backup says that it lacks the cluster, and a restart of the container ends the lease', async () => {
    await sh('kobe lease containers --kubeconfig again')
    expect(await sh('kobe backup saved.tgz 2>&1')).toContain('the backup lacks the clusters of 1 lease')
    // Podman may remove the container before it can start it again.
    await sh(`${engine} restart ${await containerOf('again')} || true`)
    await until('the lease has ended', async () => !(await sh('kobe list')).includes('Bound'))
  })

  test('a purge leaves only the foreign container', async () => {
    await sh('kobe lease containers --kubeconfig last; kobe down --purge')
    expect(await world.inventory()).toBe(foreign)
    expect(await sh(`${engine} ps --format '{{.Names}}'`)).toBe('kobe-foreign')
  })

  test('a node that cannot start says why at once', async () => {
    await sh(
      `mkdir -p next; printf 'FROM ${nodeImageName()}\\nRUN for kind in nft legacy; do ln -sf /usr/bin/false /usr/sbin/xtables-$kind-multi; done' > next/Dockerfile; ${engine} build --tag ${nodeImageName()} next`,
    )
    expect(await refusal(`${LOCAL} -- true`)).toContain('lacks NAT for iptables')
    expect(await world.inventory()).toBe(foreign)
  })
})
