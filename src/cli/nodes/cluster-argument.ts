/** Defines the arguments that name a cluster or a node operation, and fills the cluster's name into error advice. */

import { KobeError } from '../../client/errors.ts'
import type { ArgumentDefinition } from '../define-command.ts'
import { UserError, userErrorOf } from '../user-error.ts'

export const CLUSTER_ARGUMENT: ArgumentDefinition = {
  name: 'cluster',
  description: 'name of the cluster',
  required: true,
  complete: 'cluster',
}

export const OPERATION_ARGUMENT: ArgumentDefinition = {
  name: 'operation-or-cluster',
  description: 'name of the operation, or of the cluster that it holds',
  required: true,
  complete: 'operation',
}

/** The placeholder for a cluster's name in the advice texts of `user-error.ts`. */
const PLACEHOLDER = '<cluster>'

/**
 * Returns the result of `work`. If it fails with an API error whose advice contains `<cluster>`, that placeholder is
 * replaced with the cluster's name.
 */
export async function aboutCluster<T>(cluster: string, work: Promise<T>): Promise<T> {
  try {
    return await work
  } catch (error) {
    if (!(error instanceof KobeError)) throw error
    const { message, why, fix, exitCode } = userErrorOf(error)
    if (fix?.includes(PLACEHOLDER) !== true) throw error
    throw new UserError(message, { why, fix: fix.replaceAll(PLACEHOLDER, cluster), exitCode, cause: error })
  }
}
