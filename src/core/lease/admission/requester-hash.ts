import { fnv1a64 } from '../../../base/fnv.ts'

/** Label value that finds the leases of one identity. Not a secret, may collide. */
export const requesterHash = (identity: string): string => fnv1a64(identity)
