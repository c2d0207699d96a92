/** What tests may need beyond Node and the npm packages. A test file names its tools with `needs(...)` of test/support/needs.ts. */

import { spawnSync } from 'node:child_process'
import { existsSync, globSync } from 'node:fs'
import { join } from 'node:path'
import type { EngineName } from '../../src/backends/embedded/container-engine/engine.ts'
import { ensureRuntime } from '../archive/build-archive.ts'
import { GIVEN_CLUSTER, packsImages, whyNoCluster, whyNoClusterNow, whyNotOnGivenCluster } from '../cluster/clusters.ts'
import { ensureEngine, hasEngine, whyNoEngine } from '../engine/engines.ts'
import { ensureImage, imageArchive } from '../image/checkout-image.ts'
import { whyNoNetworkNamespace } from '../tests/loopback-only.ts'
import { actionlintPath, ensureActionlint } from './actionlint.ts'
import { arm64Emulator, ensureArm64Emulator } from './arm64-emulator.ts'
import { clusterApiDir, ensureClusterApi } from './cluster-api.ts'
import { ensureContainers } from './containers.ts'
import { controlPlaneImages, ensureControlPlaneImages } from './control-plane-images.ts'
import { ensureEnvtestSuites, envtestSuitesDir } from './controller-runtime.ts'
import { hasDebianPackages, unpackPackages } from './debian.ts'
import { ctPath, ensureTool, helm3Path, traefikPath } from './install-tools.ts'
import { buildJudges, type JudgeName, judgeCommand } from './judges.ts'
import { ensureK3sImage } from './k3s-image.ts'
import { ensureKarpenter, karpenterFiles } from './karpenter.ts'
import { buildKobectl, kobectlPath } from './kobectl.ts'
import { ensureKubeadm, etcdutlDir, kubeadmImages } from './kubeadm.ts'
import { ensureKubectl } from './kubectl.ts'
import { assetsDir, ensureKubernetes, kubernetesDir, previousKubernetes } from './kubernetes.ts'
import { ensureRecordedKubernetes, recordedKubernetesDir } from './kubernetes-from-source.ts'
import { ensureMirror, kubernetesMirror } from './kubernetes-mirror.ts'
import { ensureLua, luaPath } from './lua.ts'
import { ensureMetricsServer, metricsServerPath } from './metrics-server.ts'
import { ensureNpmPackage, type NpmPackage, npmPackageDir } from './npm-tarball.ts'
import { ensureOpenssh, opensshProgram } from './openssh.ts'
import { ACTION_NODE, actPath, ensureAct, GITLAB_CI_LOCAL, HAS_ACTION_NODE, WINDOWS_NODE } from './other-systems.ts'
import { ensurePatroniImage, patroniImage } from './patroni.ts'
import { ensurePolicyEngine, policyEngineDir } from './policy-engine.ts'
import { ensurePrometheus, ensurePromtool, prometheusPath, promtoolPath } from './prometheus.ts'
import { ensureShells, findShells } from './shells.ts'
import { ensureVelero, veleroArchives } from './velero.ts'
import { ensureVirtualMachine, machineDockerDir, virtualMachineDir } from './virtual-machine.ts'

interface Tool {
  /** Returns undefined if the tool is there. */
  whyMissing(): string | undefined
  /** Downloads or builds the tool. It may return `{ skipped }` with the reason why it cannot. */
  fetch?(): unknown
}

const ROOT = join(import.meta.dirname, '..', '..')

const unless = (found: unknown, why: string): string | undefined => (found ? undefined : why)

/** The reason in a result of the form `{ skipped }`. */
const whySkipped = (result: unknown): string | undefined =>
  result instanceof Object && 'skipped' in result ? String(result.skipped) : undefined

export const findInitdb = (): string | undefined => globSync('/usr/lib/postgresql/*/bin/initdb').sort().at(-1)

export const findChromium = (): string | undefined =>
  ['/usr/bin/chromium', '/usr/bin/chromium-browser'].find(existsSync)

const judge = (name: JudgeName): Tool => ({
  whyMissing: () => unless(judgeCommand(name), 'it is not built; `npm run assets -- judges` builds it'),
  fetch: () => buildJudges([name]),
})

const installed = (programs: Readonly<Record<string, string>>): string | undefined =>
  Object.entries(programs)
    .filter(([program]) => spawnSync('sh', ['-c', `command -v ${program}`]).status !== 0)
    .map(([, debianPackage]) => `install the Debian package ${debianPackage}`)[0]

const npmProgram = (wanted: NpmPackage, programs: Readonly<Record<string, string>>): Tool => ({
  whyMissing: () =>
    installed(programs) ?? unless(existsSync(npmPackageDir(wanted)), '`npm run e2e -- NAME` fetches it'),
  fetch: () => ensureNpmPackage(wanted),
})

const whyNoVirtualMachine = (): string | undefined =>
  whyNotRoot() ?? installed({ 'qemu-system-x86_64': 'qemu-system-x86', mmdebstrap: 'mmdebstrap' })

const whyNotRoot = (): string | undefined =>
  unless(process.platform === 'linux' && process.getuid?.() === 0, 'run as root on Linux')

const fetchCluster = (): unknown =>
  whyNoCluster() ?? [ensureKubernetes(), ensureContainers()].find((result) => whySkipped(result) !== undefined)

const whyNoHostCluster = (): string | undefined => (GIVEN_CLUSTER ? undefined : whyNoClusterNow())

/** An engine of the tests' own, never that of this machine, and the node image. */
const engine = (name: EngineName): Tool => ({
  whyMissing: () => whyNoEngine() ?? unless(hasEngine(name), '`npm run e2e -- containers` unpacks it'),
  fetch: () => whyNoEngine() ?? ensureEngine(name),
})

export const TOOLS = {
  /** Also helm. */
  kubectl: {
    whyMissing: () => unless(existsSync(join(ROOT, '.cache', 'tools', 'kubectl')), '`npm test` fetches it'),
    fetch: () => ensureKubectl(ROOT),
  },
  helm3: {
    whyMissing: () => unless(existsSync(helm3Path()), '`npm run e2e -- pools/helm` fetches it'),
    fetch: () => ensureTool('helm'),
  },
  ct: {
    whyMissing: () => unless(existsSync(ctPath()), '`npm run e2e -- charts/strict` fetches it'),
    fetch: () => ensureTool('ct'),
  },
  traefik: {
    whyMissing: () => unless(existsSync(traefikPath()), '`npm run e2e -- vkobe/gateway` fetches it'),
    fetch: () => ensureTool('traefik'),
  },
  /** A real kube-apiserver and etcd. */
  kubernetes: { whyMissing: () => unless(assetsDir(), '`npm run assets` fetches it'), fetch: ensureKubernetes },
  'controller-manager': {
    whyMissing: () =>
      unless(existsSync(join(assetsDir() ?? ROOT, 'kube-controller-manager')), '`npm run assets` fetches it'),
    fetch: ensureKubernetes,
  },
  /** The version of Kubernetes whose responses are recorded. */
  'recorded-kubernetes': {
    whyMissing: () => unless(recordedKubernetesDir(), '`npm run assets -- source` builds it'),
    fetch: ensureRecordedKubernetes,
  },
  /** A cluster that the test starts, with real kubelets on nodes that it can switch off. */
  cluster: { whyMissing: () => whyNotOnGivenCluster() ?? whyNoClusterNow(), fetch: fetchCluster },
  /** Such a cluster, or the one of KOBE_TEST_CLUSTER. */
  'any-cluster': { whyMissing: whyNoHostCluster, fetch: fetchCluster },
  /** A cluster, and the k3s image for its nodes. The first check builds the image. */
  k3s: { whyMissing: () => whyNoHostCluster() ?? whySkipped(ensureK3sImage()), fetch: fetchCluster },
  /** The images that vkobe members run. Where they cannot be packed, a given cluster pulls them. */
  'control-plane-images': {
    whyMissing: () =>
      whyNoHostCluster() ??
      unless(!packsImages() || controlPlaneImages().every(existsSync), '`npm run e2e -- vkobe` packs them'),
    fetch: () => packsImages() && ensureControlPlaneImages(),
  },
  /** The image that the Dockerfile makes of this checkout. */
  image: {
    whyMissing: () => whyNoHostCluster() ?? unless(existsSync(imageArchive()), '`npm run e2e -- vkobe` builds it'),
    fetch: () => whyNoHostCluster() ?? ensureImage(),
  },
  /** What enforces NetworkPolicies in a test cluster. A given cluster has its own. */
  'policy-engine': {
    whyMissing: () =>
      whyNoHostCluster() ?? unless(GIVEN_CLUSTER ?? policyEngineDir(), '`npm run e2e -- vkobe` builds it'),
    fetch: () => whyNoHostCluster() ?? GIVEN_CLUSTER ?? ensurePolicyEngine(),
  },
  docker: engine('docker'),
  podman: engine('podman'),
  'kubernetes-mirror': {
    whyMissing: () =>
      unless(existsSync(kubernetesMirror()), '`npm run test:release -- containers/kubernetes` fetches it'),
    fetch: ensureMirror,
  },
  'previous-kubelet': {
    whyMissing: () => unless(kubernetesDir(previousKubernetes()), '`npm run e2e -- scale-and-upgrade` fetches it'),
    fetch: () => ensureKubernetes(previousKubernetes()),
  },
  /** The images of a cluster that kubeadm makes and upgrades, and etcdutl. */
  kubeadm: {
    whyMissing: () =>
      whyNoClusterNow() ??
      unless(etcdutlDir() && kubeadmImages().every(existsSync), '`npm run e2e -- nodes/kubeadm` builds it'),
    fetch: () => fetchCluster() ?? ensureKubeadm(),
  },
  /** The managers of Cluster API. The test commands run such a file in a network namespace. */
  'cluster-api': {
    whyMissing: () => whyNoNetworkNamespace() ?? unless(clusterApiDir(), '`npm run e2e -- capi` builds it'),
    fetch: () => whyNoNetworkNamespace() ?? ensureClusterApi(),
  },
  /** Karpenter, and kwok as its kubelets. The test commands run such a file in a network namespace. */
  karpenter: {
    whyMissing: () =>
      whyNoNetworkNamespace() ?? unless(karpenterFiles(), '`npm run test:release -- autoscalers` builds it'),
    fetch: () => whyNoNetworkNamespace() ?? ensureKarpenter(),
  },
  /** Images of Velero, its plugin and MinIO. */
  velero: { whyMissing: () => unless(veleroArchives(), '`npm run e2e -- velero` builds it'), fetch: ensureVelero },
  'metrics-server': {
    whyMissing: () => unless(metricsServerPath(), '`npm run e2e -- vkobe` builds it'),
    fetch: () => whyNoCluster() ?? ensureMetricsServer(),
  },
  patroni: {
    whyMissing: () => unless(existsSync(patroniImage()), '`npm run e2e -- nodes/databases` packs it'),
    fetch: () => whyNoCluster() ?? ensurePatroniImage(),
  },
  openssh: { whyMissing: () => unless(opensshProgram('ssh-keygen'), 'install openssh-client'), fetch: ensureOpenssh },
  actionlint: {
    whyMissing: () => unless(existsSync(actionlintPath()), '`npm run e2e -- action` fetches it'),
    fetch: ensureActionlint,
  },
  prometheus: {
    whyMissing: () => unless(existsSync(prometheusPath()), '`npm run e2e -- alerts` fetches it'),
    fetch: ensurePrometheus,
  },
  promtool: {
    whyMissing: () => unless(existsSync(promtoolPath()), '`npm run e2e -- alerts` fetches it'),
    fetch: ensurePromtool,
  },
  lua: { whyMissing: () => unless(existsSync(luaPath()), '`npm run e2e -- argo-cd` fetches it'), fetch: ensureLua },
  kobectl: { whyMissing: () => unless(kobectlPath(), '`npm run assets -- kobectl` builds it'), fetch: buildKobectl },
  shells: { whyMissing: () => unless(findShells(), 'install zsh and fish'), fetch: ensureShells },
  postgres: { whyMissing: () => unless(findInitdb(), 'install the Debian package postgresql') },
  chromium: { whyMissing: () => unless(findChromium(), 'install the Debian package chromium') },
  'controller-runtime': judge('controller-runtime'),
  go: { whyMissing: () => unless(spawnSync('go', ['version']).status === 0, 'put Go on the PATH') },
  /** controller-runtime's own tests. */
  'envtest-suites': {
    whyMissing: () => unless(envtestSuitesDir(), '`npm run conformance -- envtest` builds them'),
    fetch: ensureEnvtestSuites,
  },
  'arm64-emulator': {
    whyMissing: () => unless(arm64Emulator(), 'it comes from the packages of Debian'),
    fetch() {
      ensureArm64Emulator()
      // The test has no network to fetch it.
      ensureRuntime('linux-arm64')
    },
  },
  /** The test commands run such a file in a network namespace that has only loopback. */
  'vm-docker': {
    whyMissing: () => unless(existsSync(machineDockerDir()), '`npm run test:release -- vm` fetches it'),
    fetch: () => hasDebianPackages() && unpackPackages(machineDockerDir(), ['docker.io']),
  },
  'own-network': { whyMissing: whyNoNetworkNamespace },
  'virtual-machine': {
    whyMissing: () =>
      whyNoVirtualMachine() ?? unless(existsSync(virtualMachineDir()), '`npm run test:release -- vm` builds it'),
    fetch: () => whyNoVirtualMachine() ?? ensureVirtualMachine(),
  },
  act: {
    whyMissing: () => unless(existsSync(actPath()), '`npm run test:release -- systems` fetches it'),
    fetch: ensureAct,
  },
  'gitlab-ci-local': npmProgram(GITLAB_CI_LOCAL, { rsync: 'rsync' }),
  'action-node': HAS_ACTION_NODE ? npmProgram(ACTION_NODE, {}) : { whyMissing: () => undefined },
  'windows-node': npmProgram(WINDOWS_NODE, { wine: 'wine' }),
  keycloak: judge('keycloak'),
  fabric8: judge('fabric8'),
  python: judge('python'),
  moto: judge('moto'),
  cs: judge('cs'),
  ansible: { whyMissing: () => installed({ 'ansible-playbook': 'ansible-core' }) },
  /** Debian's `ansible` has the collection `kubernetes.core`, which needs the Python client. */
  'ansible-kubernetes': {
    whyMissing: () =>
      unless(
        spawnSync('/usr/bin/python3', ['-c', 'import kubernetes, ansible_collections.kubernetes.core']).status === 0,
        'install the Debian packages ansible and python3-kubernetes',
      ),
  },
  root: { whyMissing: whyNotRoot },
  'git-history': {
    whyMissing() {
      const { stdout } = spawnSync('git', ['rev-parse', '--is-shallow-repository'], { cwd: ROOT, encoding: 'utf8' })
      return unless(stdout?.trim() === 'false', 'this is not a full clone of the repository')
    },
  },
} satisfies Record<string, Tool>

export type ToolName = keyof typeof TOOLS

/** Fetches the tool where that is possible, and returns why it is still missing. */
export function provideTool(name: ToolName): string | undefined {
  const tool: Tool = TOOLS[name]
  const whyNotFetched = whySkipped(tool.fetch?.())
  const whyMissing = tool.whyMissing()
  return whyMissing && (whyNotFetched ?? whyMissing)
}
