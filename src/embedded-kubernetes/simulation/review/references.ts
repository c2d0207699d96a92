/**
 * Finds broken references, such as an Ingress that names a missing Service. Kubernetes accepts them and they block no
 * existing pod, so an installation succeeds in spite of them.
 */
import { posix } from 'node:path'
import {
  CONFIG_MAPS,
  NAMESPACES,
  SECRETS,
  SERVICE_ACCOUNTS,
  SERVICES,
  type Service,
} from '../../../api/builtin/core.ts'
import { MUTATING_WEBHOOKS, VALIDATING_WEBHOOKS, type WebhookConfiguration } from '../../../api/builtin/extensions.ts'
import type * as k8s from '../../../api/builtin/generated/types.ts'
import { INGRESSES, type Ingress } from '../../../api/builtin/networking.ts'
import type { Container, Pod } from '../../../api/builtin/pod.ts'
import { CLUSTER_ROLE_BINDINGS, CLUSTER_ROLES, ROLE_BINDINGS, ROLES } from '../../../api/builtin/rbac.ts'
import { VOLUME_CLAIMS } from '../../../api/builtin/storage.ts'
import { controllerOf, type KubeObject, kindsOf, type ResourceType } from '../../../api/resource.ts'
import { BROKEN_REFERENCE, type Finding } from '../../../api/simulation-report.ts'
import { isBuiltinGroup } from '../../../base/builtin-group.ts'
import { unknownPort } from '../checks/container-checks.ts'
import { type CheckOptions, containersOf, declarationOf, describeObject, isDeclared } from '../checks/obstacle.ts'
import { referencesOf, type Source, type SourceOf, unmet, volumeReferences } from '../checks/sources.ts'
import { getStored, listStored, POD_OWNERS, type PodOwner, podOfOwner, type Reader, resourceOf } from './objects.ts'
import { declaredPorts, declaresTarget, podOwnersIn, selectedOwners } from './services.ts'

interface Broken {
  readonly message: string
  /** The entry that the user could add to `assumePresent` to suppress this finding. */
  readonly declaration?: string
}

type ReferenceCheck<T> = (object: T, objects: Reader, options: CheckOptions) => Broken[]

interface Autoscaler extends KubeObject {
  readonly spec: {
    readonly scaleTargetRef: { readonly apiVersion?: string; readonly kind: string; readonly name: string }
  }
}

const check = <T extends KubeObject>(type: ResourceType, run: ReferenceCheck<T>) =>
  [resourceOf(type), run as ReferenceCheck<KubeObject>] as const

const CHECKS = new Map([
  ...POD_OWNERS.map((type) => check(type, inTemplate)),
  check(SERVICES, inService),
  check(INGRESSES, inIngress),
  check(kindsOf('autoscaling')('HorizontalPodAutoscaler', 'horizontalpodautoscalers'), inAutoscaler),
  check(ROLE_BINDINGS, inBinding),
  check(CLUSTER_ROLE_BINDINGS, inBinding),
  check(MUTATING_WEBHOOKS, inWebhooks),
  check(VALIDATING_WEBHOOKS, inWebhooks),
])

export const REFERRING_RESOURCES: readonly string[] = [...CHECKS.keys()]
/** The resources that the checks read in addition to `REFERRING_RESOURCES`. */
export const REFERRED_RESOURCES: readonly string[] = [
  SECRETS,
  CONFIG_MAPS,
  SERVICE_ACCOUNTS,
  VOLUME_CLAIMS,
  ROLES,
  CLUSTER_ROLES,
].map(resourceOf)

/**
 * Reports whether the user created the object. Objects that a workload or the API server created are not checked,
 * because the user cannot correct them directly.
 */
export const isUsersOwn = (object: KubeObject): boolean =>
  !POD_OWNERS.some(({ kind }) => kind === controllerOf(object)?.kind) &&
  object.metadata.labels?.['kubernetes.io/bootstrapping'] === undefined

export function brokenReferences(
  resource: string,
  object: KubeObject,
  objects: Reader,
  options: CheckOptions,
): Finding[] {
  const all = CHECKS.get(resource)?.(object, objects, options) ?? []
  return [...new Map(all.map((one) => [one.message, one])).values()]
    .filter(({ declaration }) => declaration === undefined || !isDeclared(declaration, podOfOwner(object), options))
    .map(({ message, declaration }) => ({
      subject: describeObject(object),
      reason: BROKEN_REFERENCE,
      message,
      declarations: declaration === undefined ? [] : [declaration],
    }))
}

function ifMissing(objects: Reader, type: ResourceType, namespace: string | undefined, name: string): Broken[] {
  if (getStored(objects, type, namespace, name) !== undefined) return []
  const where = type.namespaced ? `${namespace}/` : ''
  return [
    { message: `${type.kind} ${where}${name} does not exist`, declaration: declarationOf({ kind: type.kind, name }) },
  ]
}

function inTemplate(owner: PodOwner, objects: Reader): Broken[] {
  const pod = podOfOwner(owner)
  const sourceOf: SourceOf = ({ kind, name }) =>
    getStored<KubeObject & Source>(objects, kind === 'Secret' ? SECRETS : CONFIG_MAPS, pod.metadata.namespace, name)
  return [
    ...containersOf(pod).flatMap((container) => [
      ...inLivenessProbe(container),
      ...inSubPaths(pod, container, sourceOf),
    ]),
    ...(owner.kind === 'CronJob' ? inLaterPod(pod, objects, sourceOf) : []),
  ]
}

function inLivenessProbe(container: Container): Broken[] {
  const { name, livenessProbe } = container
  const port = (livenessProbe?.httpGet ?? livenessProbe?.tcpSocket)?.port
  const message = `the liveness probe of container ${name} never runs, because the container has no port named ${port}`
  return unknownPort(container, port) === undefined ? [] : [{ message }]
}

function inSubPaths({ spec }: Pod, { name, volumeMounts = [] }: Container, sourceOf: SourceOf): Broken[] {
  const volumes = (spec.volumes ?? []).filter(({ projected }) => projected === undefined)
  return volumeMounts.flatMap(({ name: volumeName, subPath = '', mountPath }) => {
    const volume = volumes.find((one) => one.name === volumeName) ?? { name: volumeName }
    return volumeReferences(volume)
      .filter((reference) => !reference.optional && lacksPath(volume, sourceOf(reference), subPath))
      .map((reference) => ({
        message: `container ${name} gets an empty directory at ${mountPath}, because the volume of ${reference.kind} ${reference.name} has no file ${subPath}`,
        declaration: declarationOf(reference),
      }))
  })
}

/**
 * Reports whether a Secret or ConfigMap volume has files, but none at `subPath`. A missing or empty object is not
 * reported here, because the checks at a pod's start cover it.
 */
function lacksPath({ secret, configMap }: k8s.Volume, source: Source | undefined, subPath: string): boolean {
  const { items = [] } = secret ?? configMap ?? {}
  const files =
    items.length > 0 ? items.map(({ path }) => path) : Object.keys({ ...source?.data, ...source?.binaryData })
  return files.length > 0 && !files.some((file) => asFolder(file).startsWith(asFolder(subPath)))
}

const asFolder = (path: string): string => posix.join('/', path, '/')

/** Returns the missing objects that a CronJob's pods would need. The kubelet would notice them only when the schedule is due. */
function inLaterPod(pod: Pod, objects: Reader, sourceOf: SourceOf): Broken[] {
  const { namespace } = pod.metadata
  const { serviceAccountName, volumes = [] } = pod.spec
  const sources = referencesOf(pod).flatMap((reference) =>
    unmet(reference, sourceOf(reference), {
      readsBinary: true,
      noKey: (key) => `${reference.kind} ${reference.name} has no key ${key}`,
    }),
  )
  return [
    ...sources.map(({ message, missing }) => ({ message, declaration: declarationOf(missing) })),
    ...(serviceAccountName ? ifMissing(objects, SERVICE_ACCOUNTS, namespace, serviceAccountName) : []),
    ...volumes.flatMap(({ persistentVolumeClaim: claim }) =>
      claim ? ifMissing(objects, VOLUME_CLAIMS, namespace, claim.claimName) : [],
    ),
  ].map((one) => ({ ...one, message: `its pods will not start: ${one.message}` }))
}

function inService(service: Service, objects: Reader, { declaredOnly }: CheckOptions): Broken[] {
  const { selector = {}, type, clusterIP } = service.spec ?? {}
  if (Object.keys(selector).length === 0 || type === 'ExternalName') return []
  const declaration = declarationOf({ kind: 'Endpoints', name: service.metadata.name })
  const owners = selectedOwners(objects, service)
  // The ports of a headless Service are not checked, because it often exists only for its DNS names, and its clients choose the port.
  if (owners.length > 0)
    return clusterIP === 'None' ? [] : wrongTargets(service, owners).map((message) => ({ message, declaration }))
  if (service.metadata.namespace === SYSTEM_NAMESPACE || (!declaredOnly && mayGetPods(service, objects))) return []
  const labels = Object.entries(selector).map((pair) => pair.join('='))
  return [{ message: `no pod or pod template has the labels ${labels.join(',')}`, declaration }]
}

/**
 * The namespace in which a real cluster has pods and ServiceAccounts that an embedded one lacks. Services in it, and
 * bindings to its ServiceAccounts, are therefore checked more leniently.
 */
const SYSTEM_NAMESPACE = 'kube-system'

/**
 * Returns a message for each Service port whose `targetPort` no selected pod declares. A container may listen on a port
 * number that it does not declare, so a number is reported only if all the pods declare ports and the Service reaches
 * none of them.
 */
function wrongTargets({ spec }: Service, owners: readonly PodOwner[]): string[] {
  const { ports = [] } = spec ?? {}
  const unmatched = ports.filter((port) => !owners.some((owner) => declaresTarget(owner, port)))
  const reachesNone = unmatched.length === ports.length && owners.every((owner) => declaredPorts(owner).length > 0)
  return unmatched
    .filter(({ targetPort }) => typeof targetPort === 'string' || reachesNone)
    .map(
      ({ port, targetPort, protocol }) =>
        `port ${port} targets the ${protocol} port ${targetPort}, which no selected pod declares`,
    )
}

/**
 * Reports whether an operator may later create or label pods that match the Service, as it does for a database's
 * leader. That is assumed if the selector has a label key that no pod template has, and one of the user's roles may
 * write pods or workloads.
 */
function mayGetPods({ metadata: { namespace }, spec }: Service, objects: Reader): boolean {
  const known = podOwnersIn(objects, namespace).flatMap((owner) => Object.keys(podOfOwner(owner).metadata.labels ?? {}))
  if (Object.keys(spec?.selector ?? {}).every((key) => known.includes(key))) return false
  const roles: k8s.Role[] = [ROLES, CLUSTER_ROLES].flatMap((type) => listStored(objects, type, namespace))
  return roles
    .filter(isUsersOwn)
    .flatMap(({ rules }) => rules ?? [])
    .some(
      ({ verbs, resources = [] }) =>
        verbs.some((verb) => ['*', 'create', 'update', 'patch'].includes(verb)) &&
        resources.some((resource) => resource === '*' || POD_OWNERS.some(({ plural }) => plural === resource)),
    )
}

function inServicePort(
  objects: Reader,
  namespace: string | undefined,
  name: string,
  port: string | number | undefined,
): Broken[] {
  const { spec } = getStored(objects, SERVICES, namespace, name) ?? {}
  if (spec === undefined) return ifMissing(objects, SERVICES, namespace, name)
  const isServed = spec.type === 'ExternalName' || spec.ports?.some((one) => one.port === port || one.name === port)
  return isServed
    ? []
    : [
        {
          message: `Service ${namespace}/${name} has no port ${port}`,
          declaration: declarationOf({ kind: 'Service', name }),
        },
      ]
}

/**
 * Returns the Ingress backends whose Service or port is missing. A backend is skipped if an annotation's key ends in a
 * dot and the name of the backend's Service, because some ingress controllers define backends that way.
 */
function inIngress({ metadata: { namespace, annotations = {} }, spec }: Ingress, objects: Reader): Broken[] {
  const paths = (spec?.rules ?? []).flatMap(({ http }) => http?.paths ?? [])
  return [spec?.defaultBackend, ...paths.map(({ backend }) => backend)]
    .flatMap((backend) => backend?.service ?? [])
    .filter(({ name }) => !Object.keys(annotations).some((key) => key.endsWith(`.${name}`)))
    .flatMap(({ name, port }) => inServicePort(objects, namespace, name, port?.name || port?.number))
}

function inWebhooks({ webhooks = [] }: WebhookConfiguration, objects: Reader): Broken[] {
  return webhooks
    .flatMap(({ clientConfig }) => clientConfig.service ?? [])
    .flatMap(({ namespace, name, port = 443 }) => inServicePort(objects, namespace, name, port))
}

function inAutoscaler({ metadata, spec }: Autoscaler, objects: Reader): Broken[] {
  const { apiVersion = '', kind, name } = spec.scaleTargetRef
  const group = apiVersion.split('/').at(-2) ?? ''
  const type = POD_OWNERS.find((one) => one.kind === kind && one.group === group)
  if (type !== undefined) return ifMissing(objects, type, metadata.namespace, name)
  return isBuiltinGroup(group)
    ? [{ message: `the API version "${apiVersion}" has no workload of the kind ${kind}` }]
    : []
}

function inBinding({ metadata, roleRef, subjects = [] }: k8s.RoleBinding, objects: Reader): Broken[] {
  const role = roleRef.kind === 'Role' ? ROLES : CLUSTER_ROLES
  return [
    ...(roleRef.name.startsWith('system:') ? [] : ifMissing(objects, role, metadata.namespace, roleRef.name)),
    ...subjects
      .filter(({ kind }) => kind === 'ServiceAccount')
      .flatMap(({ name, namespace = metadata.namespace ?? '' }) => inAccount(objects, namespace, name)),
  ]
}

/**
 * Reports a binding's ServiceAccount if it is missing. An account in kube-system or in a namespace that does not exist
 * may be present on a real cluster. Such an account is reported only if its name is not `default` and another namespace
 * has an account of that name, which suggests a wrong namespace.
 */
function inAccount(objects: Reader, namespace: string, name: string): Broken[] {
  const missing = ifMissing(objects, SERVICE_ACCOUNTS, namespace, name)
  const isOwn = namespace !== SYSTEM_NAMESPACE && getStored(objects, NAMESPACES, undefined, namespace) !== undefined
  if (isOwn || missing.length === 0) return missing
  return name !== 'default' && listStored(objects, SERVICE_ACCOUNTS).some(({ metadata }) => metadata.name === name)
    ? missing
    : []
}
