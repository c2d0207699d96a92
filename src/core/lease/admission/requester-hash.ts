import { fnv1a64 } from '../../../base/fnv.ts'

/** The label value that selects the leases of one identity. It is not secret, and may collide. */
export const requesterHash = (identity: string): string => fnv1a64(identity)
