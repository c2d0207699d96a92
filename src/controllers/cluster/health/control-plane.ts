/** Checks that the API server's `/readyz` endpoint reports success. */
import type { AsyncCheck } from './check.ts'

export const controlPlane: AsyncCheck = async (_, { session }) => {
  if (session === undefined) return 'the API of the cluster cannot be reached'
  await session.client.raw('GET', '/readyz?verbose')
  return undefined
}
