import { fnvHash } from '../../../base/fnv-hash.ts'

/** Label value that finds the leases of one identity. Not a secret, may collide. */
export const requesterHash = (identity: string): string => fnvHash(identity)
