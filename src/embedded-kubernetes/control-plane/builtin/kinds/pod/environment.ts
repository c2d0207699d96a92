/** Validates a container's environment variables, and the downward API references in variables and volumes. */

import { checkGenerateName } from '../../../registry/names.ts'
import type { Field } from '../../validation/field.ts'
import { dataKey, matching, qualifiedName, subdomain } from '../../validation/syntax.ts'

const variableName = matching([
  /^[ -<>-~]+$/,
  "a valid environment variable name must consist only of printable ASCII characters other than '='",
])
const ONE_SOURCE = 'may not have more than one field specified at a time'

const IDENTITY = ['metadata.name', 'metadata.namespace', 'metadata.uid']
const VOLUME_PATHS = ['metadata.annotations', 'metadata.labels', ...IDENTITY]
const VARIABLE_PATHS = [
  ...IDENTITY,
  'spec.nodeName',
  'spec.serviceAccountName',
  'status.hostIP',
  'status.hostIPs',
  'status.podIP',
  'status.podIPs',
]
const KNOWN_PATHS = [...VOLUME_PATHS, ...VARIABLE_PATHS, 'spec.restartPolicy', 'spec.schedulerName', 'status.phase']

export function validateEnvironment(container: Field, volumes: ReadonlyMap<string, Field>): void {
  for (const variable of container.items('env')) {
    variable.get('name').required()?.is(variableName)
    variable.get('valueFrom').ifSet((source) => validateValueFrom(source, variable.get('value')))
    variable.get('valueFrom.fileKeyRef.volumeName').ifSet((name) => validateFileVolume(name.onWrite, volumes))
  }
  for (const source of container.items('envFrom')) {
    source.get('prefix').is(variableName)
    const references = source.present('configMapRef', 'secretRef')
    for (const reference of references)
      reference
        .get('name')
        .required()
        ?.is((name) => checkGenerateName('subdomain', name))
    const list = container.get('envFrom').with('')
    if (references.length === 0) list.invalid('must specify one of: `configMapRef` or `secretRef`')
    if (references.length > 1) list.invalid(ONE_SOURCE)
  }
}

function validateValueFrom(source: Field, literal: Field): void {
  source.get('fieldRef').ifSet((reference) => validateFieldRef(reference, VARIABLE_PATHS))
  source.get('resourceFieldRef').ifSet((reference) => {
    validateResourceFieldRef(reference)
    if (reference.get('resource').text.includes('.hugepages-')) validateDivisor(reference.onWrite, 'hugepages')
  })
  for (const reference of source.present('configMapKeyRef', 'secretKeyRef')) {
    const name = reference.get('name')
    const key = reference.get('key')
    name.or('').is(subdomain)
    key.required()?.is(dataKey)
  }
  const count = source.keys().length
  const whole = source.with('')
  if (count === 0)
    whole.invalid(
      'must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`, `secretKeyRef` or `fileKeyRef`',
    )
  else if (!literal.isEmpty) whole.invalid('may not be specified when `value` is not empty')
  else if (count > 1) whole.invalid(ONE_SOURCE)
}

export function validateDownwardFile(file: Field): void {
  const count = file.present('fieldRef', 'resourceFieldRef').length
  if (count === 0) file.missing('one of fieldRef and resourceFieldRef is required')
  if (count > 1) file.with('resource').invalid('fieldRef and resourceFieldRef can not be specified simultaneously')
  file.get('fieldRef').ifSet((reference) => validateFieldRef(reference, VOLUME_PATHS))
  file.get('resourceFieldRef').ifSet((reference) => {
    if (reference.get('containerName').required()) validateResourceFieldRef(reference)
  })
}

function validateFieldRef(reference: Field, supported: readonly string[]): void {
  const path = reference.get('fieldPath').required()
  if (path === undefined) return
  const version = reference.get('apiVersion').text
  const [, map, key] = /^metadata\.(labels|annotations)\['(.*)'\]$/.exec(path.text) ?? []
  if (version !== 'v1') path.invalid(`error converting fieldPath: unsupported pod version: ${version}`)
  else if (key !== undefined) reference.with(map === 'labels' ? key : key.toLowerCase()).is(qualifiedName)
  else if (KNOWN_PATHS.includes(path.text)) path.oneOf(...supported)
  // `spec.host` is accepted as a legacy alias of `spec.nodeName`.
  else if (path.text !== 'spec.host')
    path.invalid(`error converting fieldPath: field label not supported: ${path.text}`)
}

const RESOURCES = ['limits', 'requests'].flatMap((kind) =>
  ['cpu', 'ephemeral-storage', 'memory'].map((name) => `${kind}.${name}`),
)
const BYTE_DIVISORS = ['1', '1k', '1M', '1G', '1T', '1P', '1E', '1Ki', '1Mi', '1Gi', '1Ti', '1Pi', '1Ei']

function validateResourceFieldRef(reference: Field): void {
  const resource = reference.get('resource')
  if (!/^(limits|requests)\.hugepages-/.test(resource.text)) resource.required()?.oneOf(...RESOURCES)
  const [, name = ''] = resource.text.split('.')
  if (RESOURCES.includes(resource.text))
    validateDivisor(reference, name === 'ephemeral-storage' ? 'local ephemeral storage' : name)
}

function validateDivisor(reference: Field, title: string): void {
  const divisor = reference.get('divisor')
  const [allowed, separator] = title === 'cpu' ? [['1m', '1'], ' and '] : [BYTE_DIVISORS, ', ']
  if (['', '0', ...allowed].includes(divisor.text)) return
  divisor
    .with(reference.get('resource').text)
    .invalid(`only divisor's values ${allowed.join(separator)} are supported with the ${title} resource`)
}

function validateFileVolume(name: Field, volumes: ReadonlyMap<string, Field>): void {
  const volume = volumes.get(name.text)
  if (volume === undefined) name.notFound()
  else if (!volume.get('emptyDir').isSet) name.invalid('referenced volume must be of type emptyDir')
}
