/** API server health: all of its own checks must pass. */
import type { AsyncCheck } from './check.ts'

export const controlPlane: AsyncCheck = async (_, { session }) => {
  if (session === undefined) return 'the API of the cluster cannot be reached'
  await session.client.raw('GET', '/readyz?verbose')
  return undefined
}
