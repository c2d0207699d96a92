/** Validates ConfigMaps, and exports the size and immutability rules that Secrets share [k8s core/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { tooLongError } from '../../schema/field-error.ts'
import { equalJson } from '../../schema/json.ts'
import type { Field } from '../validation/field.ts'
import { dataKey } from '../validation/syntax.ts'

/** The maximum total size of the values in a ConfigMap or Secret: 1 MiB. */
const MAX_DATA_BYTES = 1_048_576
const WHEN_IMMUTABLE = 'field is immutable when `immutable` is set'

export const configMapStrategy: Strategy = {
  validate(configMap) {
    const data = configMap.get('data')
    const binary = configMap.get('binaryData')
    for (const key of data.keys()) {
      data.entry(key).with(key).is(dataKey)
      if (binary.entry(key).isSet) data.entry(key).with(key).invalid('duplicate of key present in binaryData')
    }
    for (const key of binary.keys()) binary.entry(key).with(key).is(dataKey)
    validateDataSize(configMap, bytesOf(data, 'utf8') + bytesOf(binary, 'base64'))
  },
  validateUpdate: validateImmutableData,
}

export function validateImmutableData(object: Field, old: Field): void {
  if (old.get('immutable').value !== true) return
  for (const name of ['immutable', 'data', 'binaryData'])
    if (!equalJson(object.get(name).value ?? {}, old.get(name).value ?? {})) object.get(name).refuse(WHEN_IMMUTABLE)
}

export const bytesOf = (data: Field, encoding: BufferEncoding): number =>
  data.keys().reduce((sum, key) => sum + Buffer.byteLength(data.entry(key).text, encoding), 0)

export function validateDataSize(field: Field, bytes: number): void {
  if (bytes > MAX_DATA_BYTES) field.add(tooLongError(field.path, MAX_DATA_BYTES))
}
