/** The guide's job on the machines that people have: Docker with BuildKit and the containerd image store, and one more trait in each test. */
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { baseImages } from '../../../scripts/assets/containers.ts'
import { ensureImage, KOBE_IMAGE } from '../../../scripts/image/checkout-image.ts'
import { buildInputs, NODE_BASE } from '../../../scripts/node-image/build-inputs.ts'
import { DEFAULT_KUBERNETES } from '../../../src/api/kubernetes-versions.ts'
import { type EngineWorld, startEngineWorld } from '../../support/harness/engine-world.ts'
import { blocksOf } from '../../support/harness/manual.ts'
import { needs } from '../../support/needs.ts'
import { ROOT } from '../../support/run.ts'

const REGISTRY = '127.0.0.1:5000'
const PULLED = `${REGISTRY}/shop:1`
const WELCOME = 'Welcome to the shop'
const LOCAL = 'kobe with-lease --local --kubernetes default'
const JOB = `${LOCAL} --load shop:dev -- sh e2e.sh`
/** The first job also builds the node image. */
const LIMIT = { timeoutMs: 380_000 }
const SETTINGS = `exec 2>&1; export DOCKER_BUILDKIT=1 KOBE_NODE_BASE=${NODE_BASE} KOBE_KUBERNETES_MIRROR=/work/mirror`

/** macOS gives new files such an attribute, and its tar is bsdtar. */
const TAR_OF_MACOS = `for word; do
  [ ! -f "$word/Dockerfile" ] || setfattr --name user.com.apple.provenance --value 1 "$word/Dockerfile"
done
exec bsdtar "$@"`

/** A container would inherit these settings from a machine that has them, but a test must not change the machine's own. */
const DOCKER_BEHIND_VPN = `[ "$2" != run ] || set -- "$1" run --sysctl=net.ipv4.conf.{all,default}.arp_ignore=2 "\${@:3}"
exec /usr/bin/docker "$@"`

/** Official images also have these platforms. The files are those for amd64 in all three, because only that one runs here. */
const PUSH_FOR_THREE_PLATFORMS = `docker-registry serve registry.json &>registry.log &
until curl --silent ${REGISTRY}; do kill -0 $!; sleep 0.1; done
for arch in amd64 386 arm64; do
  printf 'FROM --platform=linux/amd64 shop:dev AS shop\nFROM scratch\nCOPY --from=shop / /\nCMD ["httpd","-f","-p","8080","-h","/www"]' |
    docker build --platform linux/$arch --tag ${PULLED}-$arch -
  docker push ${PULLED}-$arch
done
docker manifest create --insecure ${PULLED} ${PULLED}-{amd64,386,arm64}; docker manifest push --insecure ${PULLED}`

describe.runIf(needs('docker', 'image'))("under today's Docker", { timeout: 400_000 }, () => {
  let world: EngineWorld
  const sh = (script: string) => world.sh(`${SETTINGS}\n${script}`, LIMIT)

  beforeAll(async () => {
    world = await startEngineWorld('docker', [ROOT])
    for (const { file, lines } of blocksOf('docs/guides/run-your-image.md'))
      if (file) world.write(file, `${lines.join('\n')}\n`)
    world.write(
      'registry.json',
      JSON.stringify({ version: '0.1', storage: { inmemory: {} }, http: { addr: REGISTRY } }),
    )
    const buildShop = 'docker build --tag shop:dev - < Dockerfile'
    await sh(`${buildShop}; ${PUSH_FOR_THREE_PLATFORMS}`)
    await world.useContainerdStore()
    await sh(`docker load --input ${baseImages()[0]}; docker load --input ${buildInputs()}/base.tar; ${buildShop}
      cp -r ${buildInputs()}/mirror .`)
    expect(await sh("docker info --format '{{.DriverStatus}}'")).toContain('io.containerd.snapshotter')
  }, 400_000)
  afterAll(() => world?.[Symbol.asyncDispose]())

  test('BuildKit builds the node image on a machine with the tar of macOS', async () => {
    const output = await sh(`${world.shadow('tar', TAR_OF_MACOS)} ${JOB}`)
    expect(output).toMatch(new RegExp(`building the node image: step.*${WELCOME}`, 's'))
  })

  test('a pulled image for several platforms is loaded', async () => {
    const output = await sh(`docker pull ${PULLED}; sed s,shop:dev,${PULLED}, e2e.sh > pulled.sh
      ${LOCAL} --load ${PULLED} -- sh pulled.sh`)
    expect(output).toContain(WELCOME)
  })

  test('a failed build shows its cause', async () => {
    expect(await sh(`! KOBE_NODE_BASE=busybox:1.35 ${JOB}`)).toContain('apt-get: not found')
  })

  test('a foreign default platform applies neither to the node nor to the image of another version', async () => {
    // The programs of the default version stand in for those of another.
    const output = await sh(`ln -s ${DEFAULT_KUBERNETES} mirror/v1.36.0
      DOCKER_DEFAULT_PLATFORM=linux/arm64 ${JOB.replace('default', 'v1.36.0')}`)
    expect(output).toContain(WELCOME)
  })

  test('an image for another architecture is refused before a cluster starts', async () => {
    const output = await sh(`docker pull ${PULLED}-arm64; ! ${LOCAL} --load ${PULLED}-arm64 -- true`)
    expect(output).toMatch(/is an image for arm64, and the nodes are amd64.*--platform linux\/amd64/s)
    expect(output).not.toContain('lease-')
  })

  test('a proxy on loopback is named, and the node pulls without it', async () => {
    const mirror = '192.0.2.1:5001'
    world.write('pool.yaml', `kind: ClusterPool\nspec: {cluster: {registryMirrors: {docker.io: ["http://${mirror}"]}}}`)
    // The node must pull from an address that is not on loopback, because containerd uses no proxy for those.
    const output = await sh(`sed s/${REGISTRY}/0.0.0.0:5001/ registry.json > mirror.json
      docker-registry serve mirror.json &>mirror.log &
      until curl --silent ${mirror}; do kill -0 $!; sleep 0.1; done
      docker tag shop:dev 127.0.0.1:5001/library/shop:dev; docker push 127.0.0.1:5001/library/shop:dev
      export http_proxy=http://127.0.0.1:3128 https_proxy=http://127.0.0.1:3128
      mkdir -p proxied; export DOCKER_CONFIG=$PWD/proxied
      echo '{"proxies": {"default": {"httpProxy": "http://127.0.0.1:3128"}}}' > proxied/config.json
      ${LOCAL} --pool-file pool.yaml -- sh e2e.sh; echo doctor:; ! kobe doctor --containers`)
    const warning = 'do not get http_proxy, https_proxy'
    expect(output).toMatch(new RegExp(`${warning}.*${WELCOME}.*doctor:.*${warning}`, 's'))
  })

  test('two nodes have a network on a machine with arp_ignore=2', async () => {
    const output = await sh(
      `${world.shadow('docker', DOCKER_BEHIND_VPN)} ${LOCAL} --nodes 2 --load shop:dev -- sh e2e.sh`,
    )
    expect(output).toContain(WELCOME)
  })

  test("a privileged pod on a worker has the machine's devices", async () => {
    world.write(
      'devices.sh',
      `kubectl run devices --image shop:dev --privileged; kubectl wait --for condition=Ready pod/devices --timeout 2m
      kubectl get pod devices -o 'jsonpath={.spec.nodeName}{"\\n"}'; kubectl exec devices -- stat -c '%n %a %t:%T' /dev/fuse /dev/net/tun`,
    )
    const output = await sh(`mkdir /dev/net; mknod -m 600 /dev/fuse c 10 229; mknod -m 666 /dev/net/tun c 10 200
      ${LOCAL} --nodes 2 --load shop:dev -- sh -e devices.sh`)
    expect(output).toContain('worker-1\n/dev/fuse 600 a:e5\n/dev/net/tun 666 a:c8')
  })

  test("the files of Kobe's own image start a node, also without a tar", async () => {
    const output =
      await sh(`docker load --input ${ensureImage()}; docker cp $(docker create ${KOBE_IMAGE}):/opt/kobe of-image
      ${world.shadow('tar', 'exit 127')} ${JOB.replace('kobe', 'node of-image/bin/kobe.js')}`)
    expect(output).toContain(WELCOME)
  })

  // This test comes last, because the daemon stays under the filter.
  test('two nodes work on a kernel without nftables', async () => {
    await world.withholdNftables()
    const nft = `docker exec $(docker ps --quiet) iptables-nft --list`
    const output = await sh(`${LOCAL} --nodes 2 --load shop:dev -- sh -ec 'sh e2e.sh; ! ${nft}'`)
    expect(output).toMatch(new RegExp(`${WELCOME}.*Failed to initialize nft`, 's'))
  })
})
