/** Defaults and validates StorageClasses [k8s storage/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { setDefault } from '../fields.ts'
import { type Field, unique, uniqueBy } from '../validation/field.ts'
import { qualifiedName } from '../validation/syntax.ts'

const MAX_PARAMETER_BYTES = 256 * 1024

export const storageClassStrategy: Strategy = {
  defaults(storageClass) {
    setDefault(storageClass, 'reclaimPolicy', 'Delete')
    setDefault(storageClass, 'volumeBindingMode', 'Immediate')
  },
  validate(storageClass) {
    storageClass
      .get('provisioner')
      .required()
      ?.is((name) => qualifiedName(name.toLowerCase()))
    if (!storageClass.get('reclaimPolicy').isEmpty) storageClass.get('reclaimPolicy').oneOf('Delete', 'Retain')
    storageClass.get('volumeBindingMode').oneOf('Immediate', 'WaitForFirstConsumer')
    validateParameters(storageClass.onWrite.get('parameters'))
    validateTopologies(storageClass.onWrite)
  },
  validateUpdate(next, old) {
    for (const name of ['provisioner', 'reclaimPolicy', 'volumeBindingMode']) next.keeps(old, name)
    if (next.differs(old, 'parameters')) next.get('parameters').refuse('updates to parameters are forbidden.')
  },
}

export function validateParameters(parameters: Field): void {
  parameters.atMostBytes(MAX_PARAMETER_BYTES)
  if (parameters.entry('').isSet) parameters.with('').invalid('field can not be empty.')
}

function validateTopologies(storageClass: Field): void {
  const seen = new Set<string>()
  for (const term of storageClass.items('allowedTopologies')) {
    const expressions = term.items('matchLabelExpressions')
    for (const expression of expressions) {
      expression.get('key').is(qualifiedName)
      expression.get('values').required()
      unique(expression.items('values'))
    }
    uniqueBy(expressions, 'key')
    const key = JSON.stringify(expressions.map((one) => [one.get('key').text, ...one.texts('values').sort()]).sort())
    if (seen.has(key)) term.get('matchLabelExpressions').with('').duplicate()
    seen.add(key)
  }
}
