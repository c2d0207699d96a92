/** Defaults and validates FlowSchemas [k8s flowcontrol/v1]. They are stored and served, but not enforced. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { ensureFields, numberAt } from '../fields.ts'
import type { Field } from '../validation/field.ts'
import { matching } from '../validation/syntax.ts'

export const flowSchemaStrategy: Strategy = {
  validateStatus: validateConditionTypes,
  validate(schema) {
    schema.get('spec.matchingPrecedence').between(1, 10_000)
    schema.get('spec.distinguisherMethod.type').oneOf('ByNamespace', 'ByUser')
    schema.items('spec.rules').forEach(validateRule)
  },
  defaults(schema) {
    const spec = ensureFields(schema, 'spec')
    if (numberAt(spec, 'matchingPrecedence') === 0) spec['matchingPrecedence'] = 1000
  },
}

const SUBJECTS = new Map([
  ['Group', 'group'],
  ['ServiceAccount', 'serviceAccount'],
  ['User', 'user'],
])
const VERBS = ['*', 'create', 'delete', 'deletecollection', 'get', 'list', 'patch', 'proxy', 'update', 'watch']

function validateRule(rule: Field): void {
  for (const subject of rule.items('subjects')) {
    const field = SUBJECTS.get(subject.get('kind').text)
    if (field === undefined) subject.get('kind').oneOf(...SUBJECTS.keys())
    else subject.get(field).required()
  }
  for (const part of rule.items('resourceRules', 'nonResourceRules')) validateRequests(part)
}

function validateRequests(part: Field): void {
  for (const { value } of part.items('verbs'))
    part
      .get('verbs')
      .with(value)
      .oneOf(...VERBS)
  for (const url of part.items('nonResourceURLs')) url.is(matching([/^(\/|\*$)/, 'must start with slash']))
  if (part.get('resources').isSet && !part.get('clusterScope').isSet)
    part.get('namespaces').required('unless clusterScope is true')
}

export function validateConditionTypes(object: Field): void {
  for (const condition of object.items('status.conditions')) condition.get('type').required('must not be empty')
}
