/** Defaults and validates CSIDrivers [k8s storage/v1]. */

import type { Strategy } from '../../registry/resource-definition.ts'
import { equalJson } from '../../schema/json.ts'
import { ensureFields, setDefault } from '../fields.ts'
import { uniqueBy } from '../validation/field.ts'

export const csiDriverStrategy: Strategy = {
  defaults(driver) {
    const spec = ensureFields(driver, 'spec')
    setDefault(spec, 'attachRequired', true)
    setDefault(spec, 'podInfoOnMount', false)
    setDefault(spec, 'storageCapacity', false)
    setDefault(spec, 'fsGroupPolicy', 'ReadWriteOnceWithFSType')
    setDefault(spec, 'volumeLifecycleModes', ['Persistent'])
    setDefault(spec, 'requiresRepublish', false)
    setDefault(spec, 'seLinuxMount', false)
  },
  validate(driver) {
    driver.get('spec.fsGroupPolicy').oneOf('File', 'None', 'ReadWriteOnceWithFSType')
    driver.get('spec.nodeAllocatableUpdatePeriodSeconds').atLeast(10)
    if (!driver.get('spec.tokenRequests').isSet)
      driver
        .get('spec.serviceAccountTokenInSecrets')
        .ifSet((field) => field.invalid('serviceAccountTokenInSecrets is set but no tokenRequests are specified'))
    const modes = 'spec.volumeLifecycleModes'
    for (const { value } of driver.items(modes)) driver.get(modes).with(value).oneOf('Persistent', 'Ephemeral')
    const requests = driver.onWrite.items('spec.tokenRequests')
    uniqueBy(requests, 'audience')
    for (const request of requests)
      request.get('expirationSeconds').atLeast(600, 'may not specify a duration less than 10 minutes')
  },
  // Unlike a Deployment, a CSIDriver has no `metadata.generation` until its spec first changes.
  prepareForUpdate({ metadata, spec }, old) {
    if (!equalJson(spec, old['spec'])) metadata.generation = (old.metadata.generation ?? 0) + 1
  },
  validateUpdate(driver, old) {
    driver.keeps(old, 'spec.attachRequired', 'spec.attachedRequired')
    driver.keeps(old, 'spec.volumeLifecycleModes')
  },
}
