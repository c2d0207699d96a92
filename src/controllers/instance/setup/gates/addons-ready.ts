import { DONE } from '../step-result.ts'
import type { Gate } from './gate.ts'

/** Always passes, because gates are checked only after all addons are applied. */
export const addonsReady: Gate = async () => DONE
