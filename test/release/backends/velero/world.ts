/** An operator process with Velero on a real cluster, and MinIO in a pod. In Velero's namespace it has only deploy/rbac/velero.yaml. */

import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { S3 } from '@aws-sdk/client-s3'
import { parse, parseAllDocuments } from 'yaml'
import { controlPlaneImages } from '../../../../scripts/assets/control-plane-images.ts'
import { VELERO_IMAGES, veleroArchives } from '../../../../scripts/assets/velero.ts'
import { ensureImage, KOBE_IMAGE } from '../../../../scripts/image/checkout-image.ts'
import { SECRETS, SERVICES } from '../../../../src/api/builtin/core.ts'
import { CUSTOM_RESOURCE_DEFINITIONS } from '../../../../src/api/builtin/extensions.ts'
import { KUBECONFIG_KEY, kubeconfigSecretName, Label, OPERATOR_NAME } from '../../../../src/api/v1alpha1/labels.ts'
import { getIfPresent } from '../../../../src/kube/get-if-present.ts'
import { secretText } from '../../../../src/kube/secret-data.ts'
import { untilTrue } from '../../../contract/until.ts'
import { openCrd } from '../../../e2e/install/support.ts'
import { NAMESPACE, ownName } from '../../../support/harness/given-cluster.ts'
import { K3S_STEP_MS, K3sWorld, startK3sCluster } from '../../../support/harness/k3s-world.ts'
import { readFromRoot } from '../../../support/harness/manual.ts'
import { eventually, kubectl, NODE, ROOT, type Running, start } from '../../../support/run.ts'
import { say } from '../../../support/say.ts'

export const VELERO_NAMESPACE = ownName('velero')
export const KEYS = { accessKeyId: 'test-user', secretAccessKey: 'password-of-the-bucket' }

const RBAC = 'rbac.authorization.k8s.io'
const OPERATOR = { kind: 'ServiceAccount', name: OPERATOR_NAME, namespace: VELERO_NAMESPACE }

export const object = (apiVersion: string, kind: string, metadata: object, rest: object = {}): object => ({
  apiVersion,
  kind,
  metadata,
  ...rest,
})

const documents = (text: string) => parseAllDocuments(text).map((document) => document.toJS())

/** Grants the rules of the repository's ClusterRoles everywhere. Their own names may be taken on a given cluster. */
function grant(name: string, subject: object, roles: readonly string[]): object[] {
  const rules = ['operator', 'vkobe']
    .flatMap((file) => documents(readFromRoot(`deploy/rbac/${file}.yaml`)))
    .filter(({ kind, metadata }) => kind === 'ClusterRole' && roles.includes(metadata.name))
    .flatMap((role) => role.rules)
  const metadata = { name: ownName(name) }
  const roleRef = { apiGroup: RBAC, kind: 'ClusterRole', ...metadata }
  return [
    object(`${RBAC}/v1`, 'ClusterRole', metadata, { rules }),
    object(`${RBAC}/v1`, 'ClusterRoleBinding', metadata, { roleRef, subjects: [subject] }),
  ]
}

function rights(): object[] {
  const [role, binding] = documents(
    readFromRoot('deploy/rbac/velero.yaml').replaceAll('namespace: velero', `namespace: ${VELERO_NAMESPACE}`),
  )
  const admin = { roleRef: { apiGroup: RBAC, kind: 'ClusterRole', name: 'cluster-admin' }, subjects: [OPERATOR] }
  const syncers = { kind: 'Group', name: `system:serviceaccounts:${NAMESPACE}` }
  return [
    object('v1', 'ServiceAccount', { name: OPERATOR_NAME, namespace: VELERO_NAMESPACE }),
    role,
    { ...binding, subjects: [OPERATOR] },
    object(`${RBAC}/v1`, 'RoleBinding', { name: 'operator', namespace: NAMESPACE }, admin),
    ...grant('operator', OPERATOR, ['kobe-operator', 'kobe-vkobe', 'kobe-vkobe-guest']),
    ...grant('syncers', syncers, ['kobe-vkobe-syncer', 'kobe-vkobe-reader']),
  ]
}

function minio(): object[] {
  const labels = { app: 'minio' }
  const metadata = { name: 'minio', namespace: NAMESPACE, labels }
  const env = { MINIO_ROOT_USER: KEYS.accessKeyId, MINIO_ROOT_PASSWORD: KEYS.secretAccessKey, MINIO_UPDATE: 'off' }
  const container = {
    name: 'minio',
    image: VELERO_IMAGES.minio,
    args: ['server', '/data'],
    env: Object.entries({ ...env, MINIO_BROWSER: 'off', HOME: '/data' }).map(([name, value]) => ({ name, value })),
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
  }
  const cloud = `[default]\naws_access_key_id=${KEYS.accessKeyId}\naws_secret_access_key=${KEYS.secretAccessKey}\n`
  return [
    object('v1', 'Pod', metadata, { spec: { containers: [container], volumes: [{ name: 'data', emptyDir: {} }] } }),
    object('v1', 'Service', metadata, { spec: { selector: labels, ports: [{ port: 9000 }] } }),
    object('v1', 'Secret', { name: 'cloud-credentials', namespace: VELERO_NAMESPACE }, { stringData: { cloud } }),
  ]
}

export async function startVeleroWorld(): Promise<VeleroWorld> {
  const images = [...controlPlaneImages(), ...(veleroArchives() ?? []), ensureImage()]
  const world = new VeleroWorld(await startK3sCluster({ nodes: 2, images }))
  try {
    await world.install()
  } catch (error) {
    await world.report()
    await world.dispose()
    throw error
  }
  return world
}

export class VeleroWorld extends K3sWorld {
  s3 = new S3({ region: 'us-east-1' })
  readonly #stop = new AbortController()
  readonly #operators: Running[] = []
  readonly #kubeconfig = join(this.kobe.dir, 'operator.kubeconfig')
  #s3Url = ''

  async install(): Promise<void> {
    const namespace = (name: string, level: string) =>
      object('v1', 'Namespace', { name, labels: { 'pod-security.kubernetes.io/enforce': level } })
    const crd = openCrd('velero.io', 'BackupStorageLocation')
    if (!(await getIfPresent(this.client, CUSTOM_RESOURCE_DEFINITIONS, crd.metadata))) await this.apply(crd)
    await this.apply(namespace(NAMESPACE, 'privileged'), namespace(VELERO_NAMESPACE, 'restricted'), ...rights())
    await this.host('wait', '--for=create', 'serviceaccount/default', '--timeout=5m')
    await this.apply(...minio())
    const token = (await this.inVelero('create', 'token', OPERATOR_NAME, '--duration=3h')).trim()
    const admin = parse(readFileSync(this.cluster.kubeconfigPath, 'utf8'))
    const users = admin.users.map(({ name }: { name: string }) => ({ name, user: { token } }))
    writeFileSync(this.#kubeconfig, JSON.stringify({ ...admin, users }))
    await this.startOperator()
    await this.instances.start(this.#stop.signal)
    const { spec } = await this.client.get(SERVICES, { namespace: NAMESPACE, name: 'minio' })
    this.#s3Url = `http://${spec?.clusterIP}:9000`
    await this.host('wait', 'pod/minio', '--for=condition=Ready', '--timeout=5m')
    this.s3 = new S3({ endpoint: this.#s3Url, region: 'us-east-1', forcePathStyle: true, credentials: KEYS })
    await eventually('MinIO answers', K3S_STEP_MS, () => this.s3.listBuckets())
  }

  override async startOperator(): Promise<void> {
    const env = {
      ...this.kobe.env,
      KOBE_SYNC_IMAGE: KOBE_IMAGE,
      KOBE_ALLOW_UNISOLATED: 'true',
      KOBE_VELERO_NAMESPACE: VELERO_NAMESPACE,
      KOBE_VELERO_IMAGE: VELERO_IMAGES.velero,
      KOBE_VELERO_PLUGIN_IMAGE: VELERO_IMAGES.plugin,
    }
    const args = [
      'operator',
      `--kubeconfig=${this.#kubeconfig}`,
      '--listen=127.0.0.1',
      '--https-port=0',
      '--http-port=0',
    ]
    const operator = start(NODE, [join(ROOT, 'bin', 'kobe.js'), ...args], { cwd: this.kobe.dir, env })
    this.#operators.push(operator)
    await this.until('the operator serves', () => {
      if (operator.child.exitCode !== null) throw new Error(operator.output())
      return operator.output().includes('"serving"')
    })
  }

  override async killOperator(): Promise<void> {
    const operator = this.#operators.at(-1)
    operator?.child.kill('SIGKILL')
    await operator?.exited
  }

  /** Also ends the dead operator's leadership, which its successor would wait out. */
  async crashOperator(): Promise<void> {
    await this.killOperator()
    await this.host('delete', `lease/${OPERATOR_NAME}`, '--ignore-not-found')
    await this.startOperator()
  }

  /** A step here starts up to six members at once. */
  override until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    return untilTrue(async () => await condition(), what, 3 * K3S_STEP_MS)
  }

  operatorLog(): string {
    return this.#operators.map((operator) => operator.output()).join('')
  }

  inVelero(...args: string[]): Promise<string> {
    return this.cluster.kubectl(['-n', VELERO_NAMESPACE, ...args])
  }

  /** Creates a bucket, and a location of the same name. */
  async makeLocation(name: string): Promise<void> {
    await this.s3.createBucket({ Bucket: name })
    const metadata = { name, namespace: VELERO_NAMESPACE, labels: { [Label.allowSnapshots]: 'true' } }
    const config = { region: 'us-east-1', s3Url: this.#s3Url, s3ForcePathStyle: 'true' }
    const spec = { provider: 'aws', config, objectStorage: { bucket: name, prefix: 'host' } }
    await this.apply(object('velero.io/v1', 'BackupStorageLocation', metadata, { spec }))
  }

  async files(Bucket: string): Promise<string[]> {
    const { Contents = [] } = await this.s3.listObjectsV2({ Bucket })
    return Contents.map(({ Key = '' }) => Key)
  }

  /** The names of the pods and Secrets in Velero's namespace that belong to members of the pool. */
  async helpersOf(pool: string): Promise<string[]> {
    const { items } = JSON.parse(await this.inVelero('get', 'pods,secrets', '-o=json'))
    return (items as { metadata: { name: string; labels?: Record<string, string> } }[])
      .filter(({ metadata }) => metadata.labels?.[Label.instance]?.startsWith(`pool-${pool}-`))
      .map(({ metadata }) => metadata.name)
  }

  /** Returns kubectl for a member. */
  async guest(member: string): Promise<(...args: string[]) => Promise<string>> {
    const secret = await this.client.get(SECRETS, { namespace: NAMESPACE, name: kubeconfigSecretName(member) })
    const path = join(this.kobe.dir, `${member}.kubeconfig`)
    writeFileSync(path, secretText(secret, KUBECONFIG_KEY) ?? '')
    return (...args) => kubectl(path, args, { env: this.kobe.env, timeoutMs: K3S_STEP_MS })
  }

  async report(): Promise<void> {
    const pools = '-o=jsonpath={range .items[*]}{.metadata.name} {.status.snapshot}{"\\n"}{end}'
    for (const kind of ['pods', 'clusterinstances']) say(await this.host('get', kind, '-o=wide').catch(String))
    say(await this.host('get', 'clusterpools', pools).catch(String))
    say(
      await this.inVelero('logs', `-l=${Label.snapshot}`, '--all-containers', '--ignore-errors', '--tail=5').catch(
        String,
      ),
    )
    say(this.operatorLog().split('\n').slice(-20).join('\n'))
  }

  override async dispose(): Promise<void> {
    this.#stop.abort()
    this.s3.destroy()
    await this.killOperator()
    await super.dispose()
  }
}
