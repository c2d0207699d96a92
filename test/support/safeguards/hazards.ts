/** Lists the rows of the table. Each hazard is written once, and runs under every way. */

import { AUTOSCALERS } from './autoscalers.ts'
import { BAD_CHANGES } from './bad-changes.ts'
import { deployment, type Hazard } from './hazard.ts'
import { HIDDEN_CHANGES } from './hidden-changes.ts'
import { INTERRUPTIONS } from './interruptions.ts'
import { LATER_PARTS } from './later-parts.ts'
import { LOAD_BALANCERS } from './load-balancers.ts'
import { MACHINES } from './machines.ts'
import { PLACEMENT } from './placement.ts'
import { WINDOWS } from './windows.ts'
import { WORK_AND_DATA } from './work-and-data.ts'
import { WORKLOADS } from './workloads.ts'

export const HAZARDS = {
  'nothing is wrong': {
    apps: [deployment('web', 2)],
    expects: () => ({ ends: 'succeeds', keeps: { web: 1 } }),
  },
  ...BAD_CHANGES,
  ...HIDDEN_CHANGES,
  ...PLACEMENT,
  ...WORKLOADS,
  ...MACHINES,
  ...INTERRUPTIONS,
  ...LOAD_BALANCERS,
  ...AUTOSCALERS,
  ...WINDOWS,
  ...LATER_PARTS,
  ...WORK_AND_DATA,
} as const satisfies Readonly<Record<string, Hazard>>

export type HazardName = keyof typeof HAZARDS
