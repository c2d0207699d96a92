/** The context shared by all steps of one instance reconcile. */
import type { InstanceObserved } from '../../core/instance/observed.ts'
import type { ControllerDeps } from '../deps.ts'
import type { InstanceMemory } from './instance-memory.ts'
import type { MemberSetup } from './setup/member-setup.ts'

export interface InstancePass {
  readonly deps: ControllerDeps
  readonly setup: MemberSetup
  readonly memory: InstanceMemory
  readonly observed: InstanceObserved
}
