/** A pod's volumes, and how containers mount them. */
import { validateDownwardFile } from './environment.ts'
import { exactlyOne, type Field, unique, uniqueBy } from './field.ts'
import { validateClaimSpec, validateDiskSource } from './storage.ts'
import { dnsLabel, noBacksteps, relativePath } from './syntax.ts'

export type Volumes = ReadonlyMap<string, Field>

export function validateVolumes(spec: Field): Volumes {
  const volumes = spec.items('volumes')
  // An invalid volume cannot be mounted.
  const valid = volumes.filter((volume) => volume.passes(validateVolume))
  uniqueBy(volumes, 'name')
  return new Map(valid.map((volume) => [volume.get('name').text, volume]))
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

export function validateMounts(container: Field, volumes: Volumes): void {
  for (const use of container.items('volumeMounts', 'volumeDevices')) {
    if (!volumes.has(use.get('name').text)) use.get('name').required()?.notFound()
  }
  const [mounts, devices] = [container.items('volumeMounts'), container.items('volumeDevices')]
  for (const mount of mounts) {
    mount.get('mountPath').required()
    if (mount.get('subPath').isSet && mount.get('subPathExpr').isSet)
      mount.get('subPathExpr').invalid('subPathExpr and subPath are mutually exclusive')
    validateMountOptions(container.get('volumeMounts').with(mount.value), container)
  }
  uniqueBy(mounts, 'mountPath', 'must be unique')
  for (const device of devices) validateDevice(device, volumes)
  for (const key of ['name', 'devicePath']) uniqueBy(devices, key, 'must be unique')
}

function validateDevice(device: Field, volumes: Volumes): void {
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
  const [propagation, recursive] = [mount.get('mountPropagation'), mount.get('recursiveReadOnly')]
  propagation.oneOf('Bidirectional', 'HostToContainer', 'None')
  if (propagation.text === 'Bidirectional' && container.get('securityContext.privileged').value !== true)
    propagation.forbidden('Bidirectional mount propagation is available only to privileged containers')
  recursive.oneOf('Disabled', 'Enabled', 'IfPossible')
  if (recursive.text !== 'Disabled' && mount.get('readOnly').value !== true)
    recursive.forbidden('may only be specified when readOnly is true')
  if (recursive.text !== 'Disabled' && propagation.isSet && propagation.text !== 'None')
    recursive.forbidden('may only be specified when mountPropagation is None or not specified')
}

/** The template of a claim has only labels and annotations. */
export function validateTemplateMetadata(metadata: Field): void {
  for (const field of metadata.present('name', 'generateName', 'namespace', 'finalizers', 'ownerReferences'))
    field.forbidden('cannot be set')
}
