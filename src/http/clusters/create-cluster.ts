/** Registers an existing cluster: creates a ManagedCluster, and a Secret for any credentials in the request. */

import { SECRETS, type Secret } from '../../api/builtin/core.ts'
import { parseObject } from '../../api/parse.ts'
import { unavailableMessage } from '../../api/v1alpha1/availability.ts'
import { Annotation, KUBECONFIG_KEY, Label, OPERATOR_NAME } from '../../api/v1alpha1/labels.ts'
import type { ManagedCluster, ManagedClusterInput } from '../../api/v1alpha1/managed-cluster.ts'
import { reservedFor, uploadSecretName } from '../../api/v1alpha1/reserved-secrets.ts'
import { API_VERSION, MANAGED_CLUSTERS } from '../../api/v1alpha1/resources.ts'
import { isRecord } from '../../base/is-record.ts'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { ownerKey } from '../../core/access/owner.ts'
import type { Principal } from '../../core/access/principal.ts'
import { type DecidedField, decidedFields, ownMachines } from '../../core/access/registration.ts'
import { isAdministrator } from '../../core/access/rule.ts'
import { truncate } from '../../core/nodes/state/step-view.ts'
import { parseKubeconfig } from '../../kube/client/kubeconfig.ts'
import { isHttpsUrl, refuseKubeconfig } from '../../kube/client/kubeconfig-check.ts'
import { refOf } from '../../kube/client/request-path.ts'
import { isKubeError } from '../../kube/errors.ts'
import { fencedPatch } from '../../kube/fenced-patch.ts'
import { encodeSecretData } from '../../kube/secret-data.ts'
import { requireAuthority, requireVerbs } from '../auth/cluster-access.ts'
import { ApiError, invalidRequest } from '../errors.ts'
import { DNS_LABEL } from '../leases/lease-request.ts'
import { refusedByServer } from '../server/error-handler.ts'
import { readObject } from '../server/read-object.ts'
import { type CreateClusterBody, SPEC_FIELD_NAMES } from './cluster-schema.ts'
import type { ClusterServices } from './cluster-services.ts'
import { providerSecrets } from './provider-secrets.ts'
import { webhookCredentials } from './webhook-credentials.ts'

type Stores = Pick<ClusterServices, 'deps' | 'clusters'>

const MAX_ERRORS = 10
/** How many clusters a caller who is not an administrator may register. The operator keeps connections and caches for each cluster. */
const MAX_CLUSTERS = 100

export interface Registration {
  readonly cluster: ManagedCluster
  readonly warning: string | undefined
}

/** Validates a registration and creates its ManagedCluster. @throws ApiError if it is refused. */
export async function createCluster(
  services: Stores,
  principal: Principal,
  body: CreateClusterBody,
): Promise<Registration> {
  const { deps } = services
  requireVerbs(principal, body.name, 'create')
  if (!DNS_LABEL.test(body.name))
    throw invalidRequest('name', `name '${body.name.slice(0, 80)}' is not a DNS label: 1 to 63 of a-z, 0-9 and '-'`)
  // Permissions are checked before any Secret is read, so that the response cannot reveal which Secrets exist.
  const named = decidedFields({ ...body, ...parsedUpload(body) })
  requireAuthority(principal, body.name, named)
  const secretName = uploadSecretName(body.name, deps.random.hex(3))
  const { entries, provider } = webhookCredentials(body, secretName)
  const annotations = { ...body.annotations, [Annotation.registeredBy]: ownerKey(principal) }
  const cluster = parseCluster(
    services,
    { ...body, annotations, provider: withOwnMachines(provider, body.name, principal) },
    secretName,
  )
  refuseUnknownProviderFields(cluster)
  const { type } = cluster.spec.provider
  if (!deps.providerTypes.includes(type))
    throw invalidRequest('provider.type', unavailableMessage('provider', type, deps.providerTypes))
  await refuseReservedSecrets(services, named)
  const warning = await checkConnection(services, body)
  await checkProviderSecrets(services, cluster, secretName)
  requireRoom(services, principal)
  if (body.kubeconfig !== undefined) entries[KUBECONFIG_KEY] = body.kubeconfig
  const secret =
    Object.keys(entries).length === 0 ? undefined : await createCredentialsSecret(services, secretName, entries)
  const created = await deps.client.create(MANAGED_CLUSTERS, cluster).catch(async (error: unknown) => {
    if (secret !== undefined && !isKubeError(error, 'Unreachable', 'Timeout')) await drop(services, secret)
    throw translated(error, body.name)
  })
  services.clusters.wrote(created)
  // If this fails, the Secret must stay, because the cluster is registered and needs its credentials.
  if (secret !== undefined) await setSecretOwner(services, secret, created)
  return { cluster: created, warning }
}

/**
 * Refuses a registration if the caller already has `MAX_CLUSTERS` clusters. Concurrent requests can exceed that limit,
 * but by no more than the number of requests that one caller may have open.
 */
function requireRoom({ clusters }: Stores, principal: Principal): void {
  if (isAdministrator(principal.rule)) return
  const owner = ownerKey(principal)
  const own = clusters.list().filter(({ metadata }) => metadata.annotations?.[Annotation.registeredBy] === owner)
  if (own.length < MAX_CLUSTERS) return
  const detail = `you have registered ${own.length} clusters and the limit is ${MAX_CLUSTERS}; delete one, or ask an administrator to register this one`
  throw new ApiError('too_many_clusters', { detail })
}

export function parsedUpload({ kubeconfig: text }: Pick<CreateClusterBody, 'kubeconfig'>): { kubeconfig?: object } {
  if (text === undefined) return {}
  requireSafe(text, 'kubeconfig')
  return { kubeconfig: parseKubeconfig({ text }) }
}

type ProviderBody = CreateClusterBody['provider']

/**
 * Gives the simulated cluster of a caller who is not an administrator its own ConfigMap of machines. The default
 * ConfigMap contains the machines of the demo cluster, which only an administrator may control.
 */
function withOwnMachines(provider: ProviderBody, cluster: string, { rule }: Principal): ProviderBody {
  const simulated = provider['simulated'] ?? {}
  if (provider.type !== 'simulated' || isAdministrator(rule) || !isRecord(simulated)) return provider
  return { ...provider, simulated: { ...simulated, configMap: ownMachines(cluster) } }
}

function parseCluster({ deps }: Stores, body: CreateClusterBody, secretName: string): ManagedCluster {
  const { name, labels, annotations, kubeconfig, kubeconfigSecret, inCluster, endpoints = [], ...spec } = body
  const ref = kubeconfig === undefined ? kubeconfigSecret : secretName
  const connection = {
    endpoints,
    ...(ref === undefined ? {} : { kubeconfigSecretRef: { name: ref } }),
    ...(inCluster === true ? { inCluster } : {}),
  }
  const object: ManagedClusterInput = {
    apiVersion: API_VERSION,
    kind: MANAGED_CLUSTERS.kind,
    metadata: omitUndefined({ name, namespace: deps.namespace, labels, annotations }),
    spec: { ...known(spec), connection } as ManagedClusterInput['spec'],
  }
  const parsed = parseObject('ManagedCluster', object)
  if (parsed.ok) return parsed.value
  const [first] = parsed.errors
  const field = (first?.field ?? '').replace(/^spec\./, '')
  const shown = parsed.errors.slice(0, MAX_ERRORS)
  throw invalidRequest(field, shown.map((one) => `${one.field.replace(/^spec\./, '')} ${one.message}`).join('; '))
}

/**
 * Refuses unknown fields in `spec.provider`, except for the simulated provider. The API server would silently drop a
 * misspelt `command`, and the default command would then run on the nodes.
 */
function refuseUnknownProviderFields(cluster: ManagedCluster): void {
  if (cluster.spec.provider.type === 'simulated') return
  const strict = parseObject('ManagedCluster', cluster, { unknownFields: 'reject' })
  const unknown = strict.ok ? undefined : strict.errors.find(({ field }) => field.startsWith('spec.provider.'))
  if (unknown === undefined) return
  const field = unknown.field.slice('spec.'.length)
  throw invalidRequest(field, `${field} ${unknown.message}`)
}

/** Returns the spec without its unknown fields, which the response's `Warning` header already reports. */
const known = (spec: Readonly<Record<string, unknown>>): Record<string, unknown> =>
  Object.fromEntries(SPEC_FIELD_NAMES.filter((name) => spec[name] !== undefined).map((name) => [name, spec[name]]))

/**
 * Refuses references to Secrets that are reserved for another purpose, such as an AccessPolicy's token. The controllers
 * also refuse such a Secret when they read it, but this check tells the caller at once.
 */
async function refuseReservedSecrets({ deps }: Stores, named: readonly DecidedField[]): Promise<void> {
  const credentials = named.filter(({ isSecretRef, field }) => isSecretRef && !field.endsWith('.caSecretRef'))
  for (const { field, value } of credentials) {
    const name = String(isRecord(value) ? value['name'] : value)
    const secret = await readObject(deps.client, SECRETS, { name, namespace: deps.namespace })
    const owner = secret && reservedFor(secret, '', deps.caches.policies.list())
    if (owner === undefined) continue
    const detail = `${field}: Secret ${name} belongs to ${owner} and is never sent anywhere; use another Secret`
    throw new ApiError(field === 'kubeconfigSecret' ? 'invalid_kubeconfig' : 'invalid_request', { detail, field })
  }
}

/** Validates how Kobe is to connect to the cluster, and tries the kubeconfig. Returns a warning if the cluster cannot be read yet. */
async function checkConnection(services: Stores, body: CreateClusterBody): Promise<string | undefined> {
  const { kubeconfig, kubeconfigSecret, inCluster, endpoints = [] } = body
  const plain = endpoints.findIndex((endpoint) => !isHttpsUrl(endpoint))
  if (plain >= 0)
    throw invalidRequest(
      `endpoints[${plain}]`,
      `endpoints[${plain}] must be an https:// URL: it gets the credentials of the kubeconfig`,
    )
  const ways = [kubeconfig !== undefined, kubeconfigSecret !== undefined, inCluster === true].filter(Boolean)
  if (ways.length !== 1)
    throw invalidRequest('kubeconfig', 'set exactly one of kubeconfig, kubeconfigSecret and inCluster: true')
  if (kubeconfigSecret === undefined) return kubeconfig && (await tryCredentials(services, kubeconfig, 'kubeconfig'))
  const stored = await kubeconfigIn(services, kubeconfigSecret)
  requireSafe(stored, 'kubeconfigSecret')
  return await tryCredentials(services, stored, 'kubeconfigSecret')
}

/**
 * Tries a kubeconfig against its API server and throws on a 401. Any other failure is returned as a warning, because
 * the cluster may be stopped, or Kobe's RBAC roles may be created there later.
 */
export async function tryCredentials({ deps }: Stores, kubeconfig: string, field: string): Promise<string | undefined> {
  const error = await deps.tryKubeconfig(kubeconfig)
  if (error?.code !== 'Unauthorized') return error && `Kobe cannot read the cluster yet: ${truncate(error.message)}`
  const detail = 'its API server answered 401 Unauthorized: the token or certificate is wrong, expired or revoked'
  throw new ApiError('credentials_refused', { detail, field })
}

function requireSafe(text: string, field: string): void {
  const refused = refuseKubeconfig(text)
  if (refused !== undefined) throw new ApiError('invalid_kubeconfig', { detail: refused, field })
}

const noSuchSecret = (name: string, key: string): string =>
  `there is no Secret ${name.slice(0, 80)} with the key ${key} that may be used here`

async function kubeconfigIn(services: Stores, name: string): Promise<string> {
  const text = await readUserSecret(services, name, KUBECONFIG_KEY)
  if (text !== undefined) return text
  throw new ApiError('invalid_kubeconfig', { detail: noSuchSecret(name, KUBECONFIG_KEY), field: 'kubeconfigSecret' })
}

async function checkProviderSecrets(services: Stores, { spec }: ManagedCluster, ownSecret: string): Promise<void> {
  for (const { field, name, key } of providerSecrets(spec)) {
    if (name !== ownSecret && (await readUserSecret(services, name, key)) === undefined)
      throw invalidRequest(`provider.${field}`, noSuchSecret(name, key))
  }
}

/**
 * Returns a value of a Secret that a user created. A Secret that has Kobe's label or an owner reference counts as
 * missing, because callers must not use the operator's own Secrets, such as those of leased clusters.
 */
async function readUserSecret({ deps }: Stores, name: string, key: string): Promise<string | undefined> {
  const secret = await readObject(deps.client, SECRETS, { name, namespace: deps.namespace })
  const isOurs = secret?.metadata.labels?.[Label.managedBy] === OPERATOR_NAME
  const data = secret?.data?.[key]
  if (typeof data !== 'string' || isOurs || secret?.metadata.ownerReferences !== undefined) return undefined
  return Buffer.from(data, 'base64').toString('utf8')
}

/**
 * Creates the Secret for uploaded credentials. It must exist before the ManagedCluster refers to it, so that the first
 * reconcile can connect.
 */
export async function createCredentialsSecret(
  { deps }: Stores,
  name: string,
  entries: Record<string, string>,
): Promise<Secret> {
  return await deps.client.create(SECRETS, {
    metadata: { name, namespace: deps.namespace, labels: { [Label.managedBy]: OPERATOR_NAME } },
    type: 'Opaque',
    data: encodeSecretData(entries),
  })
}

/** Makes the cluster the Secret's owner, so that both are deleted together. */
export async function setSecretOwner({ deps }: Stores, secret: Secret, { metadata }: ManagedCluster): Promise<void> {
  const { name, uid } = metadata
  const owner = { apiVersion: API_VERSION, kind: MANAGED_CLUSTERS.kind, name, uid }
  const patch = fencedPatch(secret, { metadata: { ownerReferences: [owner] } })
  if (patch !== undefined) await deps.client.patch(SECRETS, refOf(secret), patch)
}

async function drop({ deps }: Stores, secret: Secret): Promise<void> {
  try {
    await deps.client.delete(SECRETS, refOf(secret), { uid: secret.metadata.uid })
  } catch (error) {
    deps.log.error(
      { Secret: secret.metadata.name, err: error },
      'cannot delete the kubeconfig Secret of a rejected cluster',
    )
  }
}

function translated(error: unknown, name: string): unknown {
  if (isKubeError(error, 'AlreadyExists'))
    return new ApiError('cluster_exists', { detail: `Cluster ${name} already exists`, field: 'name' })
  return refusedByServer(error, 'cluster')
}
