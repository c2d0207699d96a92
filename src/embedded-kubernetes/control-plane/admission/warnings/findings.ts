/** Builds the field warnings that several kinds share. */

import { quantityInBillionths } from '../../../../base/quantity.ts'
import { at, isFields, listAt, textAt } from '../../builtin/fields.ts'

export const when = (condition: unknown, text: string): string[] => (condition ? [text] : [])

/**
 * Returns the warnings that `judge` finds in each item of the list at `field`. `path` is the path of `value`, and ends
 * with a dot unless it is empty.
 */
export const eachAt = (
  value: unknown,
  [path, field]: readonly [path: string, field: string],
  judge: (item: unknown, itemPath: string) => string[],
): string[] => listAt(value, field).flatMap((item, index) => judge(item, `${path}${field}[${index}]`))

const OLD_LABELS = new Map([
  ['beta.kubernetes.io/arch', 'deprecated since v1.14; use "kubernetes.io/arch" instead'],
  ['beta.kubernetes.io/os', 'deprecated since v1.14; use "kubernetes.io/os" instead'],
  ['failure-domain.beta.kubernetes.io/region', 'deprecated since v1.17; use "topology.kubernetes.io/region" instead'],
  ['failure-domain.beta.kubernetes.io/zone', 'deprecated since v1.17; use "topology.kubernetes.io/zone" instead'],
  ['beta.kubernetes.io/instance-type', 'deprecated since v1.17; use "node.kubernetes.io/instance-type" instead'],
  ['app.kubernetes.io/created-by', 'deprecated since v1.9'],
  ['scheduler.alpha.kubernetes.io/preferAvoidPods', 'deprecated since v1.22; use Taints and Tolerations instead'],
  ['node-role.kubernetes.io/master', 'use "node-role.kubernetes.io/control-plane" instead'],
])

export const oldLabel = (key: string, lead: string): string[] =>
  when(OLD_LABELS.has(key), `${lead} ${OLD_LABELS.get(key)}`)

export const oldLabelsInTerm = (term: unknown, path: string): string[] =>
  eachAt(term, [`${path}.`, 'matchExpressions'], (one, where) =>
    oldLabel(textAt(one, 'key'), `${where}.key: ${textAt(one, 'key')} is`),
  )

const OLD_VOLUMES = {
  photonPersistentDisk: 'deprecated in v1.11, non-functional in v1.16+',
  gitRepo: 'deprecated in v1.11, and disabled by default in v1.33+',
  scaleIO: 'deprecated in v1.16, non-functional in v1.22+',
  flocker: 'deprecated in v1.22, non-functional in v1.25+',
  storageos: 'deprecated in v1.22, non-functional in v1.25+',
  quobyte: 'deprecated in v1.22, non-functional in v1.25+',
  glusterfs: 'deprecated in v1.25, non-functional in v1.26+',
  cephfs: 'deprecated in v1.28, non-functional in v1.31+',
  rbd: 'deprecated in v1.28, non-functional in v1.31+',
}

export const oldVolumeTypes = (volume: unknown, path: string): string[] =>
  Object.entries(OLD_VOLUMES).flatMap(([type, text]) =>
    when(at(volume, type), `${path}.${type === 'storageos' ? 'storageOS' : type}: ${text}`),
  )

export function oldAnnotations(object: unknown, path: string, texts: Readonly<Record<string, string>>): string[] {
  const annotations = at(object, 'metadata.annotations')
  if (!isFields(annotations)) return []
  return Object.entries(texts).flatMap(([key, text]) =>
    when(Object.hasOwn(annotations, key), `${path}metadata.annotations[${key}]: ${text}`),
  )
}

export function fractionalBytes(amounts: unknown, path: string, resource: string): string[] {
  const text = textAt(amounts, resource)
  if (text === '') return []
  const isFraction = (quantityInBillionths(text) ?? 0n) % 1_000_000_000n !== 0n
  return when(isFraction, `${path}[${resource}]: fractional byte value "${text}" is invalid, must be an integer`)
}

export const claimWarnings = (spec: unknown, path: string): string[] =>
  ['requests', 'limits'].flatMap((list) =>
    fractionalBytes(at(at(spec, 'resources'), list), `${path}.resources.${list}`, 'storage'),
  )
