/** Adds write-time authorization checks to a resource definition, for users without full permissions. */
import { type Attributes, requireAllowed } from '../auth/authorize.ts'
import type { ResourceDefinition } from '../registry/resource-definition.ts'
import { checkEscalation } from './escalation.ts'
import type { Rbac } from './rbac.ts'

const GROUP = 'rbac.authorization.k8s.io'

/**
 * Returns the definition with a strategy that makes a write fail with 403 if it escalates RBAC privileges, or if it
 * creates an object without the `create` permission.
 */
export function guardWrites(rbac: Rbac, definition: ResourceDefinition, attributes: Attributes): ResourceDefinition {
  const { verb } = attributes
  const grants = definition.group === GROUP
  const mayCreate = verb === 'update' || verb === 'patch'
  if (!grants && !mayCreate) return definition
  const { strategy } = definition
  return {
    ...definition,
    strategy: {
      ...strategy,
      prepareForCreate: (object) => {
        // A PUT or apply that creates the object also requires the `create` permission.
        if (mayCreate) requireAllowed(rbac.authorize, { ...attributes, verb: 'create' })
        if (grants) checkEscalation({ rbac, attributes }, definition, object)
        strategy?.prepareForCreate?.(object)
      },
      prepareForUpdate: (object, old) => {
        if (grants) checkEscalation({ rbac, attributes }, definition, object, old)
        strategy?.prepareForUpdate?.(object, old)
      },
    },
  }
}
