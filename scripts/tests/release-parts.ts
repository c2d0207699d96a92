/** The parts of the release tier, the changes that call for them, and the commit at which each last passed. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join, matchesGlob } from 'node:path'
import { plural } from '../../src/base/plural.ts'
import { changesSince, git } from './git.ts'
import { isInSuite, ROOT } from './tiers.ts'
import { RECORD } from './times.ts'

const MEMBERS = 'src/{core,controllers}/instance/**'
const MEMBER_PODS = 'src/backends/parts/{pods,render}/**'
const REAL_PODS = 'src/{core/dns,embedded-kubernetes/{workload-controllers,cluster-dns,control-plane/containers}}/**'

/** By the name of the part's folder. A change in that folder calls for the part too. */
export const RELEASE_PARTS: Readonly<Record<string, readonly string[]>> = {
  nodes: [
    'src/core/{nodes,node-jobs,drain,placement}/**',
    'examples/{checks/*,kubeadm/*,managed-cluster-kubeadm.yaml}',
    'src/controllers/{cluster,node-operation,rotation}/**',
    'src/providers/{command,etcd,reboot,webhook}/**',
    'src/{core,operator,cli/commands/node}/maintain/**',
    'src/net/etcd*',
    'deploy/rbac/{nodes,reboot}.yaml',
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

const callsFor = (part: string, path: string): boolean =>
  (path.startsWith('test/release/') && isInSuite(path, `${part}/`)) ||
  (RELEASE_PARTS[part] ?? []).some((pattern) => matchesGlob(path, pattern))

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

/** The commit at which each part last passed. The file is committed, so that another machine can resume. */
const PASSES = join(import.meta.dirname, 'release-passes.json')

const readPasses = (): Record<string, string> => JSON.parse(readFileSync(PASSES, 'utf8'))

const FULL_RUN = 'all'

/** The name under which a pass of `.ci/run --all`, or of one of its shards, is recorded. */
export const fullRunPart = (shard?: string): string => (shard === undefined ? FULL_RUN : `${FULL_RUN} ${shard}`)

function concerns(part: string, path: string): boolean {
  if (Object.hasOwn(RELEASE_PARTS, part)) return callsFor(part, path)
  // The recorded times decide which files a shard has.
  return join(ROOT, path) === RECORD ? part !== FULL_RUN : join(ROOT, path) !== PASSES
}

const changesOfPart = (part: string, commit: string): string[] | undefined =>
  changesSince(commit)?.filter((path) => concerns(part, path))

/** Returns the parts of all shards of the run that a shard's part belongs to. Other parts have none. */
function shardsBeside(part: string): string[] {
  const count = Number(part.split('/')[1] ?? 0)
  return Array.from({ length: count }, (_, index) => fullRunPart(`${index + 1}/${count}`))
}

/** A part is current if it has passed, and none of its paths has changed since. */
export function standingOf(part: string): { readonly isCurrent: boolean; readonly text: string } {
  const commit = readPasses()[part]
  if (commit === undefined) return { isCurrent: false, text: 'has no recorded pass' }
  const changed = changesOfPart(part, commit)
  const passed = `last passed at ${commit.slice(0, 8)}`
  if (changed === undefined) return { isCurrent: false, text: `${passed}, which this clone does not have` }
  if (changed.length === 0) return { isCurrent: true, text: `${passed}, and is unchanged` }
  return {
    isCurrent: false,
    text: `${passed}, before changes to ${plural(changed.length, 'file')}, such as ${changed[0]}`,
  }
}

export const releaseStandings = (): string =>
  [...Object.keys(RELEASE_PARTS), FULL_RUN].map((part) => `${part.padEnd(11)} ${standingOf(part).text}`).join('\n')

/** Forgets a pass that this run could disprove, and returns the function that records the new one. */
export function beginReleasePart(part: string): () => void {
  const record = (name: string, commit: string | undefined): void =>
    writeFileSync(PASSES, `${JSON.stringify({ ...readPasses(), [name]: commit }, null, 2)}\n`)
  const [head = 'HEAD'] = git(['rev-parse', 'HEAD']) ?? []
  const isCommitted = (): boolean => changesOfPart(part, head)?.length === 0
  const wasCommitted = isCommitted()
  const shards = shardsBeside(part)
  for (const name of shards.length > 0 ? [part, FULL_RUN] : [part])
    if (standingOf(name).isCurrent) record(name, undefined)
  return () => {
    if (wasCommitted && isCommitted()) record(part, head)
    else console.log(`The pass of ${part} is not recorded, because its paths have uncommitted changes.`)
    if (shards.length > 0 && shards.every((shard) => standingOf(shard).isCurrent)) record(FULL_RUN, head)
  }
}
