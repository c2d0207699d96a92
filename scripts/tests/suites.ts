/** The parts of the release tier, and the changes that call for them. */
import { matchesGlob } from 'node:path'
import { changesSince, git } from './git.ts'
import { filesOf, isInSuite, ROOT } from './tiers.ts'

const MEMBERS = 'src/{core,controllers}/instance/**'
const MEMBER_PODS = 'src/backends/parts/{pods,render}/**'
const REAL_PODS = 'src/{core/dns,embedded-kubernetes/{workload-controllers,cluster-dns,control-plane/containers}}/**'

/** By the name of the part's folder. A change in that folder calls for the part too. */
export const RELEASE_PARTS: Readonly<Record<string, readonly string[]>> = {
  nodes: [
    'src/core/{nodes,node-jobs,drain,placement}/**',
    'examples/{checks/*,kubeadm/*,maintain-cronjob.yaml,managed-cluster-kubeadm.yaml}',
    'src/controllers/{cluster,node-operation,rotation}/**',
    'src/providers/{command,etcd,reboot,webhook}/**',
    'src/{core,operator,cli/commands/node}/maintain/**',
    'src/net/etcd*',
    'deploy/rbac/{maintain,nodes,reboot}.yaml',
  ],
  autoscalers: [
    'src/core/{nodes,drain,placement}/**',
    'src/controllers/{cluster,node-operation}/**',
    'src/{core,operator,cli/commands/node}/maintain/**',
    'test/{assets/{karpenter,kwok},support/harness/karpenter}/**',
  ],
  vkobe: [
    'src/{embedded-kubernetes/vkobe,backends/vkobe,core/sync}/**',
    REAL_PODS,
    'src/net/etcd*',
    'deploy/rbac/vkobe*',
    MEMBERS,
    MEMBER_PODS,
  ],
  pools: [
    'src/{core,controllers}/pool/**',
    'src/migrations/**',
    'src/http/{connect/**,listen.ts}',
    'deploy/chart/templates/deployment.yaml',
  ],
  k3s: ['src/backends/k3s/**', 'src/client/load-images.ts', 'deploy/rbac/members.yaml', MEMBERS, MEMBER_PODS],
  containers: [
    'src/backends/embedded/{container-engine,container-node,containers}/**',
    REAL_PODS,
    'src/{client/load-images,net/tar}.ts',
    'src/{core,cli/commands/node}/drill/**',
    'src/api/{api-server-flags,kubernetes-versions,node-api}.ts',
    'scripts/{engine,node-image}/**',
    'deploy/node-image/**',
    '{Dockerfile,.dockerignore}',
  ],
  capi: ['src/{backends,providers}/capi/**', 'src/core/nodes/replace/**', 'deploy/rbac/cluster-api*', MEMBERS],
  velero: ['src/{backends/parts/velero,core/pool/snapshots}/**', 'deploy/rbac/velero.yaml'],
  cloudstack: ['src/{providers,http}/cloudstack/**'],
  install: [
    '{Dockerfile,package.json,scripts/{build,release}.ts}',
    '{bin,deploy/chart,scripts/{archive,bundle,image},src/operator}/**',
  ],
  vm: [
    'src/providers/reboot/**',
    'src/core/node-jobs/**',
    'scripts/assets/virtual-machine.*',
    'deploy/node-image/**',
    'scripts/cluster/*.sh',
  ],
  systems: [
    'action.yml',
    'action/**',
    'src/{http/auth/oidc,client/login}/**',
    'src/cli/{processes/run-child,leases/show-lease}.ts',
    'scripts/archive/**',
  ],
  envtest: ['src/embedded-kubernetes/{envtest,control-plane}/**'],
  clients: ['src/embedded-kubernetes/control-plane/**', 'src/http/{auth,connect,leases}/**'],
  recordings: ['test/integration/control-plane/{cel,rbac}-*'],
  access: ['src/http/server/**'],
}

export const filesOfPart = (part: string): string[] => filesOf('release').filter((file) => isInSuite(file, `${part}/`))

/** `matchesGlob` compiles its pattern at every call, and an old pass has thousands of changed paths. */
const matches = (path: string, pattern: string): boolean =>
  path.startsWith(pattern.replace(/[*{].*/, '')) && matchesGlob(path, pattern)

export const callsFor = (part: string, path: string): boolean =>
  (path.startsWith('test/release/') && isInSuite(path, `${part}/`)) ||
  (RELEASE_PARTS[part] ?? []).some((pattern) => matches(path, pattern))

export const partsFor = (changed: readonly string[]): string[] =>
  Object.keys(RELEASE_PARTS).filter((part) => changed.some((path) => callsFor(part, path)))

/** Without `since`, the changes are those that the remote lacks, or else those of the last commit. */
export function releaseAdvice(since?: string, cwd = ROOT): string {
  const changesAfter = (commit: string): string[] | undefined =>
    changesSince(git(['merge-base', commit, 'HEAD'], cwd)?.[0] ?? commit, cwd)
  const base = since ?? (changesAfter('origin/HEAD')?.length ? 'origin/HEAD' : 'HEAD~1')
  const changed = changesAfter(base)
  if (changed === undefined)
    return `Git cannot compare with ${base}, so it is unknown which release tests to run. Name a commit with --since.`
  const parts = partsFor(changed)
  const tests = parts.length === 0 ? 'no release tests' : `\`npm run test:release -- ${parts.join(' ')}\``
  return `The changes since ${base} call for ${tests}.`
}
