/** Validates a pod's volumes, and the volume mounts and devices of its containers. */

import { exactlyOne, type Field, unique, uniqueBy } from '../../validation/field.ts'
import { dnsLabel, noBacksteps, relativePath, subdomain } from '../../validation/syntax.ts'
import { validateDiskSource } from '../persistent-volume.ts'
import { validateClaimSpec } from '../persistent-volume-claim.ts'
import { validateDownwardFile } from './environment.ts'

type ByName = ReadonlyMap<string, Field>

export interface Volumes {
  readonly all: ByName
  readonly valid: ByName
}

const byName = (volumes: readonly Field[]): ByName => new Map(volumes.map((one) => [one.get('name').text, one]))

export function validateVolumes(spec: Field): Volumes {
  const volumes = spec.items('volumes')
  // Mounts are checked against the valid volumes only, so a mount of an invalid volume is reported as not found.
  const valid = volumes.filter((volume) => volume.passes(validateVolume))
  uniqueBy(volumes, 'name')
  return { all: byName(volumes), valid: byName(valid) }
}

function validateVolume(volume: Field): void {
  volume.get('name').required()?.is(dnsLabel)
  exactlyOne(
    volume,
    volume.keys().filter((key) => key !== 'name'),
    'volume',
  )
  validateDiskSource(volume)
  const limit = volume.get('emptyDir.sizeLimit')
  if (limit.amount < 0) limit.forbidden('SizeLimit field must be a valid resource quantity')
  volume.get('persistentVolumeClaim').ifSet((claim) => claim.get('claimName').required())
  volume
    .get('ephemeral')
    .ifSet((source) => source.get('volumeClaimTemplate').required()?.get('spec').ifSet(validateClaimSpec))
  validateTemplateMetadata(volume.get('ephemeral.volumeClaimTemplate.metadata'))
  validateFiles(volume, 'secretName')
  volume.get('projected').ifSet(validateProjected)
  volume.onWrite.get('image.pullPolicy').oneOf('Always', 'IfNotPresent', 'Never')
  const options = volume.onWrite.get('flexVolume.options')
  for (const key of options.keys().filter((name) => /^([^/]*\.)?(kubernetes|k8s)\.io(\/|$)/i.test(name)))
    options.entry(key).with(key).invalid('kubernetes.io and k8s.io namespaces are reserved')
}

function validateFiles(owner: Field, secretName: string): void {
  owner.get('secret').ifSet((secret) => secret.get(secretName).required())
  owner.get('configMap').ifSet((configMap) => configMap.get('name').required())
  owner
    .present('secret.defaultMode', 'configMap.defaultMode', 'downwardAPI.defaultMode', 'projected.defaultMode')
    .forEach(validateMode)
  for (const item of owner.items('secret.items', 'configMap.items')) {
    item.get('key').required()
    validateFile(item)
    if (/^\.\.[^/]/.test(item.get('path').text)) item.onWrite.get('path').invalid("must not start with '..'")
  }
  for (const { value } of owner.items('downwardAPI.items')) {
    const file = owner.get('downwardAPI').with(value)
    validateFile(file)
    validateDownwardFile(file)
  }
}

function validateMode(mode: Field): void {
  mode.between(0, 0o777, 'must be a number between 0 and 0777 (octal), both inclusive')
}

function validateFile(file: Field): void {
  file.get('path').required()?.is(relativePath)
  validateMode(file.get('mode'))
}

function validateProjected(projected: Field): void {
  const sources = projected.items('sources')
  for (const source of sources) {
    validateFiles(source, 'name')
    source.get('serviceAccountToken').ifSet((token) => {
      token.get('expirationSeconds').atLeast(600, 'may not specify a duration less than 10 minutes')
      token.onWrite.get('expirationSeconds').atMost(2 ** 32, 'may not specify a duration larger than 2^32 seconds')
      validateFile(projected.with(token.value))
    })
    if (source.keys().length > 1) source.forbidden('may not specify more than 1 volume type per source')
  }
  const files = sources.flatMap((source) => source.items('secret.items', 'configMap.items', 'downwardAPI.items'))
  unique(
    files.map((file) => projected.with(file.get('path').value)),
    'conflicting duplicate paths',
  )
}

export function validateMounts(container: Field, volumes: ByName): void {
  for (const use of container.items('volumeMounts', 'volumeDevices')) {
    if (!volumes.has(use.get('name').text)) use.get('name').required()?.notFound()
  }
  const mounts = container.items('volumeMounts')
  const devices = container.items('volumeDevices')
  for (const mount of mounts) {
    mount.get('mountPath').required()
    if (mount.get('subPath').isSet && mount.get('subPathExpr').isSet)
      mount.get('subPathExpr').invalid('subPathExpr and subPath are mutually exclusive')
    validateMountOptions(container.get('volumeMounts').with(mount.value), container)
  }
  uniqueBy(mounts, 'mountPath', 'must be unique')
  for (const device of devices) validateDevice(device, volumes)
  for (const key of ['name', 'devicePath']) uniqueBy(devices, key, 'must be unique')
  validateDeviceConflicts(container.onWrite)
}

function validateDevice(device: Field, volumes: ByName): void {
  const name = device.get('name')
  if (volumes.get(name.text)?.present('persistentVolumeClaim', 'ephemeral').length === 0)
    name.invalid('can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode')
  device
    .get('devicePath')
    .required()
    ?.is((path) => noBacksteps(path).map(() => "can not contain backsteps ('..')"))
}

function validateMountOptions(mount: Field, container: Field): void {
  for (const path of mount.present('subPath', 'subPathExpr')) path.is(relativePath)
  const propagation = mount.get('mountPropagation')
  const recursive = mount.get('recursiveReadOnly')
  propagation.oneOf('Bidirectional', 'HostToContainer', 'None')
  if (propagation.text === 'Bidirectional' && container.get('securityContext.privileged').value !== true)
    propagation.forbidden('Bidirectional mount propagation is available only to privileged containers')
  recursive.oneOf('Disabled', 'Enabled', 'IfPossible')
  if (recursive.text !== 'Disabled' && mount.get('readOnly').value !== true)
    recursive.forbidden('may only be specified when readOnly is true')
  if (recursive.text !== 'Disabled' && propagation.isSet && propagation.text !== 'None')
    recursive.forbidden('may only be specified when mountPropagation is None or not specified')
}

/** Rejects a name, namespace, finalizers or owners in the metadata of a claim template, which is meant for labels and annotations. */
export function validateTemplateMetadata(metadata: Field): void {
  for (const field of metadata.present('name', 'generateName', 'namespace', 'finalizers', 'ownerReferences'))
    field.forbidden('cannot be set')
}

function validateDeviceConflicts(container: Field): void {
  if (!container.get('volumeDevices').isSet) return
  const sides = [
    ['volumeMounts', 'mountPath', 'volumeDevices', 'devicePath'],
    ['volumeDevices', 'devicePath', 'volumeMounts', 'mountPath'],
  ] as const
  for (const [list, path, otherList, otherPath] of sides) {
    const taken = (name: string) => new Set(container.items(otherList).map((other) => other.get(name).text))
    const names = taken('name')
    const paths = taken(otherPath)
    for (const use of container.items(list)) {
      if (names.has(use.get('name').text)) use.get('name').invalid(`must not already exist in ${otherList}`)
      if (paths.has(use.get(path).text)) use.get(path).invalid(`must not already exist as a path in ${otherList}`)
    }
  }
}

/** Checks the volume rules that apply to Pods but not to pod templates. */
export function validatePodVolumes(pod: Field): void {
  const volumes = pod.items('spec.volumes')
  for (const volume of volumes) {
    volume.get('image').ifSet((image) => image.get('reference').required())
    for (const source of pod.get('spec.serviceAccountName').isSet ? [] : volume.items('projected.sources'))
      source.get('serviceAccountToken').forbidden('must not be specified when serviceAccountName is not set')
  }
  validateEphemeralClaims(volumes, pod.get('metadata.name').text)
}

/**
 * Checks the name of the claim that each ephemeral volume will get, `<pod>-<volume>`. The name must not be too long,
 * and no other volume may refer to it.
 */
function validateEphemeralClaims(volumes: readonly Field[], pod: string): void {
  const claims = new Set<string>()
  for (const name of volumes.filter((volume) => volume.get('ephemeral').isSet).map((volume) => volume.get('name'))) {
    const claim = `${pod}-${name.text}`
    claims.add(claim)
    if (pod !== '' && claim.length > 253)
      name.is(() => subdomain(claim).map((problem) => `PVC name "${claim}": ${problem}`))
  }
  for (const name of volumes.flatMap((volume) => volume.present('persistentVolumeClaim.claimName')))
    if (claims.has(name.text)) name.invalid('must not reference a PVC that gets created for an ephemeral volume')
}
