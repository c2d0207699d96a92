import { DEFECTS } from './defects.ts'
import { NODE_DEFECTS } from './node-defects.ts'
import { ROTATION_DEFECTS } from './rotation-defects.ts'
import { SYNCER_DEFECTS } from './syncer-defects.ts'

export const ALL_DEFECTS = [...DEFECTS, ...NODE_DEFECTS, ...ROTATION_DEFECTS, ...SYNCER_DEFECTS]
