/** The parts of the release tier, and the changes that call for them. This only advises: a commit always runs the same tests. */
import { spawnSync } from 'node:child_process'
import { matchesGlob } from 'node:path'
import { isInSuite, ROOT } from './tiers.ts'

const MEMBERS = 'src/{core,controllers}/instance/**'
const MEMBER_PODS = 'src/backend-parts/{pods,render}/**'

/** By the name of the part's folder. A change in that folder calls for the part too. */
export const RELEASE_PARTS: Readonly<Record<string, readonly string[]>> = {
  nodes: [
    'src/core/{nodes,node-jobs,drain,placement}/**',
    'examples/{kubeadm/*,managed-cluster-kubeadm.yaml}',
    'src/controllers/{cluster,node-operation,rotation}/**',
    'src/providers/{etcd,reboot,webhook}/**',
    'src/net/etcd*',
    'deploy/rbac/{nodes,reboot}.yaml',
  ],
  vkobe: [
    'src/{vkobe,backends/vkobe,core/sync,workload-controllers,control-plane/containers}/**',
    'src/net/etcd*',
    'deploy/rbac/vkobe*',
    MEMBERS,
    MEMBER_PODS,
  ],
  k3s: ['src/backends/k3s/**', 'src/client/load-images.ts', 'deploy/rbac/members.yaml', MEMBERS, MEMBER_PODS],
  capi: ['src/{backends,providers}/capi/**', 'src/core/nodes/replace/**', 'deploy/rbac/cluster-api*', MEMBERS],
  velero: ['src/{backend-parts/velero,core/pool/snapshots}/**', 'deploy/rbac/velero.yaml'],
  cloudstack: ['src/{providers,http}/cloudstack/**'],
  install: [
    '{Dockerfile,package.json,scripts/{build,release}.ts}',
    '{bin,deploy/chart,scripts/{bundle,image},src/operator}/**',
  ],
  envtest: ['src/{envtest,control-plane}/**'],
  clients: ['src/control-plane/**', 'src/http/{auth,connect,leases}/**'],
  recordings: ['test/integration/control-plane/{cel,rbac}-*'],
  access: ['src/http/server/**'],
}

export function partsFor(changed: readonly string[]): string[] {
  const callsFor = (part: string, patterns: readonly string[]) => (path: string) =>
    (path.startsWith('test/release/') && isInSuite(path, `${part}/`)) ||
    patterns.some((pattern) => matchesGlob(path, pattern))
  return Object.entries(RELEASE_PARTS).flatMap(([part, patterns]) =>
    changed.some(callsFor(part, patterns)) ? part : [],
  )
}

/** Without `since`, the changes are those that the remote lacks, or else those of the last commit. */
export function releaseAdvice(since?: string, cwd = ROOT): string {
  const changesSince = (commit: string) =>
    spawnSync('git', ['diff', '--name-only', '--no-renames', '--merge-base', commit, '--'], { cwd, encoding: 'utf8' })
  const base = since ?? (changesSince('origin/HEAD').stdout ? 'origin/HEAD' : 'HEAD~1')
  const { status, stdout } = changesSince(base)
  if (status !== 0)
    return `Git cannot compare with ${base}, so it is unknown which release tests to run. Name a commit with --since.`
  const parts = partsFor(stdout.split('\n'))
  const tests = parts.length === 0 ? 'no release tests' : `\`npm run test:release -- ${parts.join(' ')}\``
  return `The changes since ${base} call for ${tests}.`
}
