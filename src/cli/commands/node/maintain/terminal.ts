/** What the parts of `kobe node maintain` and `kobe node retire` that print or ask have in common. */

import type { CommandContext } from '../../../define-command.ts'
import type { UserCluster } from '../../../host/user-cluster.ts'
import type { CommandCluster } from './command-cluster.ts'
import type { TypedRequest } from './request.ts'

export interface Terminal {
  readonly context: CommandContext
  readonly request: TypedRequest
  readonly cluster: UserCluster
  readonly commandCluster: CommandCluster
  /** The controller that, when aborted, kills the user's commands that are in progress. */
  readonly kill: AbortController
}

export const isText = ({ format }: CommandContext): boolean => format !== 'json' && format !== 'yaml'
