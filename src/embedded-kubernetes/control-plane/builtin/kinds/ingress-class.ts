/** Defaults and validates IngressClasses [k8s networking/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { at, isFields, setDefault } from '../fields.ts'
import { type Field, immutable } from '../validation/field.ts'
import { dnsLabel, matching } from '../validation/syntax.ts'
import { validateTypedReference } from './ingress.ts'

export const ingressClassStrategy: Strategy = {
  defaults(ingressClass) {
    const parameters = at(ingressClass, 'spec.parameters')
    if (isFields(parameters)) setDefault(parameters, 'scope', 'Cluster')
  },
  validate(ingressClass) {
    const controller = ingressClass.get('spec.controller').required()
    controller?.is(matching([/^[-a-z0-9.]+\/\S+$/, 'must be a domain-prefixed path (such as "acme.io/foo")']))
    controller?.onWrite.atMostBytes(250)
    ingressClass.onWrite.get('spec.parameters').ifSet(validateParameters)
  },
  validateUpdate: immutable('spec.controller'),
}

function validateParameters(parameters: Field): void {
  const scope = parameters.get('scope')
  const namespace = parameters.get('namespace')
  validateTypedReference(parameters)
  scope.oneOf('Cluster', 'Namespace')
  if (scope.text === 'Namespace') namespace.required("`parameters.scope` is set to 'Namespace'")?.is(dnsLabel)
  if (scope.text === 'Cluster') namespace.forbidden("`parameters.scope` is set to 'Cluster'")
}
