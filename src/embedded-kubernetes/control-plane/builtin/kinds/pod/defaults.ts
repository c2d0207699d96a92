/** Applies the defaults of a pod spec, in a Pod and in every pod template [k8s core/v1 defaults]. */

import { cloneJson, equalJson } from '../../../schema/json.ts'
import {
  at,
  ensureFields,
  type Fields,
  fieldsAt,
  isFields,
  listAt,
  numberAt,
  setDefault,
  textAt,
} from '../../fields.ts'

export function defaultPodTemplate(owner: Fields): void {
  const template = ensureFields(owner, 'template')
  defaultPodSpec(ensureFields(template, 'spec'))
}

export function defaultPodSpec(spec: Fields): void {
  setDefault(spec, 'restartPolicy', 'Always')
  setDefault(spec, 'terminationGracePeriodSeconds', 30)
  setDefault(spec, 'dnsPolicy', 'ClusterFirst')
  setDefault(spec, 'securityContext', {})
  setDefault(spec, 'schedulerName', 'default-scheduler')
  for (const sysctl of listAt(spec, 'securityContext.sysctls').filter(isFields)) setDefault(sysctl, 'value', '')
  mirrorServiceAccount(spec)
  for (const container of containersOf(spec)) defaultContainer(container)
  for (const volume of listAt(spec, 'volumes').filter(isFields)) defaultVolume(volume)
}

/** Returns the init, regular and ephemeral containers of a pod spec, in that order. */
export function containersOf(spec: unknown): Fields[] {
  return ['initContainers', 'containers', 'ephemeralContainers'].flatMap((list) => listAt(spec, list).filter(isFields))
}

/** Keeps `serviceAccountName` and its deprecated alias `serviceAccount` equal. */
function mirrorServiceAccount(spec: Fields): void {
  const name = textAt(spec, 'serviceAccountName', textAt(spec, 'serviceAccount'))
  if (name === '') return
  spec['serviceAccountName'] = name
  spec['serviceAccount'] = name
}

function defaultContainer(container: Fields): void {
  setDefault(container, 'resources', {})
  setDefault(container, 'terminationMessagePath', '/dev/termination-log')
  setDefault(container, 'terminationMessagePolicy', 'File')
  setDefault(container, 'imagePullPolicy', pullPolicy(textAt(container, 'image')))
  for (const port of listAt(container, 'ports').filter(isFields)) setDefault(port, 'protocol', 'TCP')
  for (const probe of ['livenessProbe', 'readinessProbe', 'startupProbe']) defaultProbe(container[probe])
  defaultHandler(at(container, 'lifecycle.postStart'))
  defaultHandler(at(container, 'lifecycle.preStop'))
  for (const variable of listAt(container, 'env')) defaultFieldRef(at(variable, 'valueFrom'))
}

/**
 * Returns the default pull policy: `Always` for a well-formed image that is tagged `latest` or has neither tag nor
 * digest, and `IfNotPresent` otherwise.
 */
function pullPolicy(image: string): string {
  const [name = '', digest] = image.split('@')
  const tag = /:([^/:]+)$/.exec(name)?.[1] ?? digest ?? 'latest'
  return tag === 'latest' && /^([\w.:[\]-]+\/)?[a-z\d][a-z\d._/-]*(:latest)?$/.test(name) ? 'Always' : 'IfNotPresent'
}

function defaultProbe(probe: unknown): void {
  if (!isFields(probe)) return
  defaultHandler(probe)
  for (const [name, value] of [
    ['timeoutSeconds', 1],
    ['periodSeconds', 10],
    ['successThreshold', 1],
    ['failureThreshold', 3],
  ] as const) {
    if (numberAt(probe, name) === 0) probe[name] = value
  }
}

function defaultHandler(handler: unknown): void {
  const get = at(handler, 'httpGet')
  if (isFields(get)) {
    setDefault(get, 'path', '/')
    setDefault(get, 'scheme', 'HTTP')
    for (const header of listAt(get, 'httpHeaders').filter(isFields)) setDefault(header, 'value', '')
  }
  const grpc = at(handler, 'grpc')
  if (isFields(grpc)) setDefault(grpc, 'service', '')
}

function defaultFieldRef(source: unknown): void {
  const fieldRef = at(source, 'fieldRef')
  if (isFields(fieldRef)) setDefault(fieldRef, 'apiVersion', 'v1')
  const resource = at(source, 'resourceFieldRef')
  if (isFields(resource)) setDefault(resource, 'divisor', '0')
}

/** The default mode of the files in a volume: rw-r--r--, which is 420 in JSON. */
const READABLE = 0o644

const WITH_MODE = ['secret', 'configMap', 'downwardAPI', 'projected']

function defaultVolume(volume: Fields): void {
  if (Object.keys(volume).every((name) => name === 'name')) volume['emptyDir'] = {}
  for (const kind of WITH_MODE) {
    const source = volume[kind]
    if (isFields(source)) setDefault(source, 'defaultMode', READABLE)
  }
  const claim = at(volume, 'ephemeral.volumeClaimTemplate.spec')
  if (isFields(claim)) setDefault(claim, 'volumeMode', 'Filesystem')
  const hostPath = volume['hostPath']
  if (isFields(hostPath)) setDefault(hostPath, 'type', '')
  const image = volume['image']
  if (isFields(image)) setDefault(image, 'pullPolicy', pullPolicy(textAt(image, 'reference')))
  for (const item of listAt(volume, 'downwardAPI.items')) defaultFieldRef(item)
  for (const source of listAt(volume, 'projected.sources')) defaultProjection(source)
}

function defaultProjection(source: unknown): void {
  const token = at(source, 'serviceAccountToken')
  if (isFields(token)) setDefault(token, 'expirationSeconds', 3600)
  for (const item of listAt(source, 'downwardAPI.items')) defaultFieldRef(item)
}

/**
 * Keeps the defaulted host ports of a stored `hostNetwork` pod template if an update differs only by omitting them.
 * Templates that earlier Kobe releases stored have such ports, and dropping them would start a rollout when an
 * unchanged manifest is applied.
 */
export function keepHostPorts(object: unknown, old: unknown): void {
  const path = 'spec.template.spec'
  const spec = fieldsAt(object, path)
  if (spec['hostNetwork'] !== true) return
  const exposed = cloneJson(spec)
  exposeHostPorts(exposed)
  if (equalJson(exposed, at(old, path))) exposeHostPorts(spec)
}

/** Defaults each `hostPort` to its `containerPort` if the pod uses `hostNetwork`. */
export function exposeHostPorts(spec: Fields): void {
  for (const container of spec['hostNetwork'] === true ? containersOf(spec) : []) {
    for (const port of listAt(container, 'ports').filter(isFields)) {
      if (numberAt(port, 'hostPort') === 0) port['hostPort'] = port['containerPort']
    }
  }
}
