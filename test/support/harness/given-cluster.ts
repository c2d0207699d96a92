/** The cluster that KOBE_TEST_CLUSTER names. Suites reach it through its API alone, and others may be using it at the same time. */
import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { digestOfFiles } from '../../../scripts/assets/cache.ts'
import { GIVEN_CLUSTER } from '../../../scripts/cluster/clusters.ts'
import { KUBECTL, kubectl, ok } from '../run.ts'

const SLOW = { timeoutMs: 900_000 }
const ARCHIVE_LABEL = 'kobe.test/archive'

/** The operator's namespace. On a given cluster each test file has its own, and names its other objects after it. */
export const NAMESPACE = GIVEN_CLUSTER ? `kobe-test-${randomBytes(3).toString('hex')}` : 'kobe-system'

/** The name for a further namespace or a cluster-scoped object of the test file. */
export const ownName = (name: string): string => (GIVEN_CLUSTER ? `${NAMESPACE}-${name}` : name)

/** Renames what the manifests and guides of this repository would create, so that the test file owns it. */
export const withOwnNames = (text: string): string =>
  text.replace(/kobe-system|kobe-(members|member-volumes|operator)/g, (name) =>
    name === 'kobe-system' ? NAMESPACE : ownName(name),
  )

let nodes: readonly string[] | undefined

/** The nodes that take ordinary pods, by name. */
export function workerNodes(): readonly string[] {
  if (GIVEN_CLUSTER === undefined) return ['node1', 'node2', 'node3']
  const list = () => execFileSync(KUBECTL, [`--kubeconfig=${GIVEN_CLUSTER}`, 'get', 'nodes', '-o=json']).toString()
  nodes ??= (JSON.parse(list()).items as { metadata: { name: string }; spec: { taints?: unknown[] } }[])
    .filter(({ spec }) => !spec.taints?.length)
    .map(({ metadata }) => metadata.name)
  return nodes
}

/** Imports the archives on every worker that lacks them, with the node's own `ctr`, from a pod that mounts the node's root. */
export async function addImages(kubeconfig: string, archives: readonly string[]): Promise<void> {
  if (archives.length === 0) return
  const namespace = `kobe-test-images-${randomBytes(3).toString('hex')}`
  const labels = { 'pod-security.kubernetes.io/enforce': 'privileged' }
  const create = (object: object) =>
    kubectl(kubeconfig, ['-n', namespace, 'create', '-f', '-'], { input: JSON.stringify(object) })
  await create({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels } })
  try {
    await kubectl(kubeconfig, ['-n', namespace, 'wait', '--for=create', 'serviceaccount/default', '--timeout=5m'], SLOW)
    for (const node of workerNodes()) await create(importerOn(node))
    await kubectl(kubeconfig, ['-n', namespace, 'wait', 'pods', '--all', '--for=condition=Ready', '--timeout=5m'], SLOW)
    const exec = [KUBECTL, `--kubeconfig=${kubeconfig}`, '-n', namespace, 'exec']
    await Promise.all(workerNodes().map((node) => importMissing([...exec, node], archives)))
  } finally {
    await kubectl(kubeconfig, ['delete', 'namespace', namespace, '--wait=false'])
  }
}

const importerOn = (node: string): object => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name: node },
  spec: {
    nodeName: node,
    terminationGracePeriodSeconds: 1,
    containers: [
      {
        name: 'import',
        image: 'busybox:1.35',
        command: ['sleep', '3600'],
        volumeMounts: [{ name: 'node', mountPath: '/node' }],
      },
    ],
    volumes: [{ name: 'node', hostPath: { path: '/' } }],
  },
})

async function importMissing([program = '', ...exec]: readonly string[], archives: readonly string[]): Promise<void> {
  const images = ['--', 'chroot', '/node', 'ctr', '--namespace=k8s.io', 'images']
  const present = await ok(program, [...exec, ...images, 'list'], SLOW)
  for (const archive of archives) {
    // The tag of Kobe's image stands for different builds over time, so a label tells which one it is.
    const label = `${ARCHIVE_LABEL}=${digestOfFiles([archive])}`
    if (present.includes(label)) continue
    await ok('sh', ['-c', 'exec "$@" <"$0"', archive, program, ...exec, '-i', ...images, 'import', '-'], SLOW)
    const [{ RepoTags }] = JSON.parse(await ok('tar', ['-xOf', archive, 'manifest.json']))
    await ok(program, [...exec, ...images, 'label', RepoTags[0], label], SLOW)
  }
}

/**
 * Removes the namespaces and cluster-scoped objects that are named after the test file. Its operator has stopped by then,
 * so finalizers are taken off. The CRDs stay, because others may use them.
 */
export async function removeOwnObjects(): Promise<void> {
  const kubeconfig = GIVEN_CLUSTER
  if (kubeconfig === undefined) return
  const ask = async (...args: string[]) => (await kubectl(kubeconfig, args, SLOW)).split('\n').filter(Boolean)
  const release = (...object: string[]) =>
    ask('patch', ...object, '--type=merge', '-p={"metadata":{"finalizers":null}}')
  const kinds = 'namespaces,persistentvolumes,storageclasses,priorityclasses,clusterroles,clusterrolebindings'
  const named = (await ask('get', kinds, '-o=name')).filter((name) => name.includes(`/${NAMESPACE}`))
  const guests = await ask('get', kinds, `-l=kobe.kunobi.ninja/member-namespace=${NAMESPACE}`, '-o=name')
  const ours = (await ask('api-resources', '--api-group=kobe.kunobi.ninja', '--namespaced', '-o=name')).join()
  for (const name of named) {
    if (name.startsWith('persistentvolume/')) await release(name)
    if (!name.startsWith('namespace/') || ours === '') continue
    const namespace = `--${name.replace('/', '=')}`
    for (const object of await ask('get', ours, namespace, '-o=name')) await release(object, namespace)
  }
  if (named.length > 0) await ask('delete', '--wait=false', '--ignore-not-found', ...named, ...guests)
}
