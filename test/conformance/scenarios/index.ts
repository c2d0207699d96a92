/** All scenarios, in the order in which they are sent. */

import type { Scenario } from '../scenario.ts'
import { accessScenarios } from './access.ts'
import { applyScenarios } from './apply.ts'
import { builtinScenarios } from './builtin.ts'
import { crudScenarios } from './crud.ts'
import { customScenarios } from './custom.ts'
import { customValueScenarios } from './custom-values.ts'
import { discoveryScenarios } from './discovery.ts'
import { everydayScenarios } from './everyday.ts'
import { flowScenarios } from './flows.ts'
import { lifecycleScenarios } from './lifecycle.ts'
import { listScenarios } from './lists.ts'
import { mutatingPolicyScenarios } from './mutating-policies.ts'
import { podSecurityScenarios } from './pod-security.ts'
import { policyWriteScenarios } from './policy-writes.ts'
import { quotaScenarios } from './quotas.ts'
import { validatingPolicyScenarios } from './validating-policies.ts'
import { warningScenarios } from './warnings.ts'
import { watchScenarios } from './watches.ts'
import { webhookScenarios } from './webhooks.ts'

export const SCENARIOS: readonly Scenario[] = [
  ...discoveryScenarios,
  ...crudScenarios,
  ...listScenarios,
  ...lifecycleScenarios,
  ...builtinScenarios,
  ...customScenarios,
  ...watchScenarios,
  ...applyScenarios,
  ...flowScenarios,
  ...accessScenarios,
  ...everydayScenarios,
  ...customValueScenarios,
  ...webhookScenarios,
  ...quotaScenarios,
  ...validatingPolicyScenarios,
  ...mutatingPolicyScenarios,
  ...policyWriteScenarios,
  ...podSecurityScenarios,
  ...warningScenarios,
]
