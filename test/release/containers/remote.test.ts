/** Kobe in a container of its own, as in a CI job: the engine sees neither its files nor its loopback. The tests build on each other. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { openBaseline } from '../../../bench/support/baseline.ts'
import { NODE_IMAGE_FILE, nodeImageName } from '../../../src/backends/embedded/container-engine/node-image.ts'
import { createPki } from '../../../src/pki/index.ts'
import { type EngineWorld, startEngineWorld, UP } from '../../support/harness/engine-world.ts'
import { needs } from '../../support/needs.ts'
import { ROOT, until } from '../../support/run.ts'

const LOCAL = 'kobe with-lease --local --containers'
const ADDRESS = 'tcp://192.0.2.1:2376'
const WAYS = {
  socket: '--network none --volume /run/docker.sock:/run/docker.sock',
  tls: `--env DOCKER_HOST=${ADDRESS} --env DOCKER_TLS_VERIFY=1 --env DOCKER_CERT_PATH=/opt/job`,
}
/** containerd ends the input when the output closes, so the shell stays and keeps that open. */
const JOB = `kubectl run shop --image shop:dev; kubectl wait pod/shop --for condition=Ready --timeout 90s
head -c 20000000 /dev/urandom > sent; kubectl exec -i shop -- sh -c 'cat > /file; true' < sent; kubectl exec shop -- cat /file | cmp sent - && echo intact`
const POOL = 'kind: ClusterPool\nspec: {size: 1, maxClusters: 1}'

describe.runIf(needs('docker', 'git-history'))('a Kobe whose engine is elsewhere', { timeout: 400_000 }, () => {
  const cleanup = new AsyncDisposableStack()
  let world: EngineWorld
  let earlier: string
  const inJob = (name: string, script: string) =>
    world.sh(`docker exec -i ${name} bash -e 2>&1 <<'END'\n${script}\nEND`)
  const startJob = (name: string, way: keyof typeof WAYS) =>
    world.sh(`docker run --detach --name ${name} ${WAYS[way]} --volume /work:/opt/job:ro --volume /usr/bin/docker:/usr/bin/docker:ro \\
      --env PATH=/opt/job/bin:/usr/bin --workdir /root --entrypoint catatonit ${nodeImageName()} -P`)

  beforeAll(async () => {
    earlier = cleanup.adopt(openBaseline('a5922175'), (release) => release.remove()).root
    world = cleanup.use(await startEngineWorld('docker', [ROOT, earlier]))
    const { caCert, adminCert, adminKey, servingCert, servingKey } = await createPki({ hosts: ['192.0.2.1'] })
    const files = {
      'ca.pem': caCert,
      'cert.pem': adminCert,
      'key.pem': adminKey,
      'tls.crt': servingCert,
      'tls.key': servingKey,
      'job.sh': JOB,
      'pool.yaml': POOL,
    }
    for (const [name, text] of Object.entries(files)) world.write(name, text)
    await world.restartDocker(
      `--host ${ADDRESS} --tlsverify --tlscacert /work/ca.pem --tlscert /work/tls.crt --tlskey /work/tls.key`,
    )
    await world.sh(`docker load --input release/${NODE_IMAGE_FILE}`)
    await world.build('shop:dev', 'remote')
    await Promise.all([startJob('socket', 'socket'), startJob('tls', 'tls')])
  }, 300_000)
  afterAll(() => cleanup.disposeAsync())

  test.each(['socket', 'tls'])('runs a job by %s, names another machine, and leaves nothing', async (way) => {
    const before = await world.inventory()
    const output = await inJob(way, `${LOCAL} --load shop:dev -- sh -e /opt/job/job.sh`)
    expect([output.includes('intact'), output.includes(ADDRESS)], output).toEqual([true, way === 'tls'])
    expect(await world.inventory()).toBe(before)
  })

  test('keeps its members over a restart, and over the purge of a Kobe with the same path', async () => {
    const up = `${UP} --containers --pool-file /opt/job/pool.yaml`
    await inJob(
      'tls',
      `${up}; kobe lease containers --kubeconfig .kube/config; kubectl create configmap work; kobe down; ${up}`,
    )
    const before = await world.inventory()
    await inJob('socket', `${up}; kobe down --purge`)
    expect(await world.inventory()).toBe(before)
    await inJob('tls', 'kubectl get configmap work')
  })

  test.each([
    ['kill -9', 'socket', 'docker kill doomed'],
    ['kill -9', 'tls', 'docker kill doomed'],
    [
      'a silent cut',
      'tls',
      "iptables -I INPUT -j DROP -s $(docker inspect --format '{{.NetworkSettings.IPAddress}}' doomed)",
    ],
  ] as const)("leaves nothing of --local after %s by %s, and another Kobe's cluster stays", async (_what, way, end) => {
    await startJob('doomed', way)
    const before = await world.inventory()
    await inJob(
      'doomed',
      `${LOCAL} -- sh -c 'touch running; sleep 600' &>log & until [ -e running ]; do kill -0 $!; sleep 0.1; done`,
    )
    expect(await world.inventory()).not.toBe(before)
    await world.sh(end)
    await until('its container and volume are gone', async () => (await world.inventory()) === before, 120_000)
    await world.sh('docker rm --force doomed; iptables -F INPUT')
    await inJob('tls', 'kubectl get configmap work')
  })

  test('keeps the lease of a member that a5922175 has started, and removes it afterwards', async () => {
    await inJob('tls', 'kobe down --purge')
    const before = await world.inventory()
    await world.sh(`cd ${earlier}/scripts/node-image
      printf 'FROM ${nodeImageName()}\nCOPY start.sh /old.sh\nENTRYPOINT ["bash", "/old.sh"]' > Dockerfile; docker build --tag localhost/kobe-node:0.5.0-1 .
      cd /work; kobe() { node ${earlier}/bin/kobe.js "$@"; }
      ${UP} --containers --pool-file pool.yaml; kobe lease containers --name old --kubeconfig ~/.kube/config; kubectl create configmap work; kobe down`)
    const old = await world.sh('docker ps --quiet --latest')
    await world.sh('kobe up --detach --containers; kubectl get configmap work; kobe release old')
    await until('its container is gone', async () => !(await world.inventory()).includes(old))
    await world.sh('kobe down --purge')
    expect(await world.inventory()).toBe(before)
  })
})
