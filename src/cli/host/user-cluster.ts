/** Connects to the cluster that kubectl would use. */

import { existsSync } from 'node:fs'
import { someOf } from '../../base/some-of.ts'
import { KubeconfigError, loginFixOf } from '../../kube/client/connection.ts'
import type { ClosableKubeClient, KubeClientOptions } from '../../kube/client/kube-client.ts'
import { KUBECTL_PATIENCE } from '../../kube/client/kube-client.ts'
import { type Fields, fieldsOf } from '../../kube/client/kubeconfig-fields.ts'
import { readKubeconfigFiles } from '../../kube/client/kubeconfig-files.ts'
import { isKubeError, type KubeErrorCode } from '../../kube/errors.ts'
import { createServerClock, type ServerClock } from '../../kube/server-clock.ts'
import type { Caller } from '../../runs/caller.ts'
import type { ClusterChoice } from '../commands/node/kubeconfig-options.ts'
import type { CommandContext } from '../define-command.ts'
import { EXIT, UserError, usageError } from '../user-error.ts'
import { connectWith, explainingKubeconfig } from './connect-host.ts'
import { originOf } from './kubeconfig-origin.ts'

export interface UserCluster {
  readonly client: ClosableKubeClient
  readonly credentials: KubeClientOptions
  /** The API server's clock, from the first response on. Use it for every time that is stored in the cluster or compared with one. */
  readonly clock: ServerClock
  readonly context: string
  /** The API server's URL, without any user name and password, so that it is safe to print. */
  readonly server: string
}

/** Replaces the clusters of the kubeconfig and the user's programs, so that months of command lines can run on a virtual clock. */
export interface VirtualWorld {
  clusterOf(context: string | undefined): UserCluster
  callerOf(own: Caller, cluster: UserCluster): Caller
}

export const virtualWorldOf = ({ virtual }: Pick<CommandContext, 'virtual'>) => virtual as VirtualWorld | undefined

const MAX_CONTEXTS = 10
const NAME_A_KUBECONFIG = 'name a kubeconfig that works with kubectl: --kubeconfig FILE'

const namesOfContexts = (config: Fields): string[] => (config['contexts'] as { name: string }[]).map(({ name }) => name)

/** Keeps only the entries of one context, because every client of that cluster parses the result. */
function minified(config: Fields, context: string): Fields {
  const only = (list: string, wanted: unknown): Fields[] =>
    (config[list] as Fields[]).filter(({ name }) => name === wanted)
  const contexts = only('contexts', context)
  const { cluster, user } = fieldsOf(contexts[0]?.['context'])
  return { 'current-context': context, contexts, clusters: only('clusters', cluster), users: only('users', user) }
}

function sourceOf({ files, context: wanted, mayUsePod }: ClusterChoice): KubeClientOptions & { context: string } {
  if (mayUsePod && !files.some((file) => existsSync(file))) return { inCluster: true, context: 'in-cluster' }
  const config = readKubeconfigFiles(files)
  const context = wanted ?? String(config['current-context'] ?? '')
  const known = namesOfContexts(config)
  if (known.includes(context))
    return { context, kubeconfig: JSON.stringify(minified(config, context)), origin: originOf(files) }
  throw usageError(
    `the kubeconfig ${files.join(', ')} has no ${context === '' ? 'current context' : `context ${context}`}`,
    known.length === 0 ? 'name another with --kubeconfig' : `choose one with --context: ${someOf(known, MAX_CONTEXTS)}`,
  )
}

/** Returns the names of the contexts in the chosen kubeconfig. */
export const contextsOf = ({ files }: ClusterChoice): string[] =>
  explainingKubeconfig(NAME_A_KUBECONFIG, () => namesOfContexts(readKubeconfigFiles(files)))

/**
 * Connects to the cluster of the chosen kubeconfig and context. Aborting `signal` closes the client, and ends any
 * credential plugin that is running.
 */
export function connectUserCluster(
  { ask, signal, virtual }: Pick<CommandContext, 'ask' | 'signal' | 'virtual'>,
  choice: ClusterChoice,
): UserCluster {
  const world = virtualWorldOf({ virtual })
  if (world) return world.clusterOf(choice.context)
  return explainingKubeconfig(NAME_A_KUBECONFIG, () => {
    const { context, ...source } = sourceOf(choice)
    const credentials = { ...source, console: { isInteractive: ask !== undefined, signal } }
    const clock = createServerClock()
    const client = connectWith({ ...credentials, patience: KUBECTL_PATIENCE, serverClock: clock })
    signal.addEventListener('abort', client.close, { once: true })
    const { origin, pathname } = new URL(client.server)
    return { client, credentials, clock, context, server: origin + pathname.replace(/\/$/, '') }
  })
}

export const describeCluster = ({ context, server }: UserCluster): string => `Context ${context}, at ${server}`

/**
 * Converts a failed Kubernetes request into a UserError with advice; `ifForbidden` is the advice for a 403. Any other
 * error is returned unchanged.
 */
export function clusterError({ context, server }: UserCluster, cause: unknown, ifForbidden: string): unknown {
  if (!isKubeError(cause)) return cause
  const what = `cannot use the cluster of context ${context} at ${server}`
  if (cause.cause instanceof KubeconfigError)
    return new UserError(what, { why: cause.cause.message, fix: loginFixOf(cause), exitCode: EXIT.auth, cause })
  const fixes: Partial<Record<KubeErrorCode, string>> = {
    Forbidden: ifForbidden,
    Unauthorized: loginFixOf(cause),
    Gone: 'the API server keeps discarding a list before its last page is read: try again, or from a faster connection',
    TooManyRequests: 'the API server is throttling requests: try again later',
  }
  return new UserError(what, {
    why: cause.message,
    fix: fixes[cause.code] ?? 'check the connection with `kubectl get nodes`',
    exitCode: isKubeError(cause, 'Unauthorized', 'Forbidden') ? EXIT.auth : EXIT.unavailable,
    cause,
  })
}
