/** Defaults and validates PriorityClasses [k8s scheduling/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { setDefault } from '../fields.ts'
import { SYSTEM_PRIORITIES } from '../priority-classes.ts'

export const priorityClassStrategy: Strategy = {
  defaults: (priorityClass) => setDefault(priorityClass, 'preemptionPolicy', 'PreemptLowerPriority'),
  validate(priorityClass) {
    const value = priorityClass.get('value')
    if (value.number > 1_000_000_000 && !priorityClass.get('metadata.name').text.startsWith('system-'))
      value.refuse('maximum allowed value of a user defined priority is 1000000000')
    priorityClass.get('preemptionPolicy').oneOf('PreemptLowerPriority', 'Never')
  },
  validateCreate(priorityClass) {
    const name = priorityClass.get('metadata.name')
    if (name.text.startsWith('system-') && !Object.hasOwn(SYSTEM_PRIORITIES, name.text))
      name.refuse(
        `priority class names with 'system-' prefix are reserved for system use only. error: ${name.text} is not a known system priority class`,
      )
  },
  validateUpdate(next, old) {
    if (next.differs(old, 'value')) next.get('value').refuse('may not be changed in an update.')
    next.keeps(old, 'preemptionPolicy')
  },
}
