/** Defaults and validates APIServices [k8s apiregistration/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { at, isFields, setDefault } from '../fields.ts'
import type { Field } from '../validation/field.ts'
import { CONDITION_STATES } from '../validation/status.ts'
import { dnsLabel } from '../validation/syntax.ts'

export const apiServiceStrategy: Strategy = {
  defaults(apiService) {
    const service = at(apiService, 'spec.service')
    if (isFields(service)) setDefault(service, 'port', 443)
  },
  validate: validateApiService,
  validateStatus(apiService) {
    for (const condition of apiService.items('status.conditions')) condition.get('status').oneOf(...CONDITION_STATES)
  },
}

function validateApiService(apiService: Field): void {
  const name = apiService.get('metadata.name')
  const spec = apiService.get('spec')
  const group = spec.get('group')
  const version = spec.get('version')
  if (name.text !== `${version.text}.${group.text}`)
    name.invalid(`must be \`spec.version+"."+spec.group\`: "${version.text}.${group.text}"`)
  if (version.text !== 'v1') group.required('only v1 may have an empty group')
  version.required()?.is(dnsLabel)
  spec.get('groupPriorityMinimum').between(1, 20_000)
  spec.get('versionPriority').between(1, 1000)
  if (spec.get('service').isSet) return
  for (const field of spec.present('caBundle', 'insecureSkipTLSVerify')) field.invalid('may not be set for a local API')
}
