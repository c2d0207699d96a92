/** Connects a command to the host cluster. */

import { processEnv } from '../../config.ts'
import { KubeconfigError } from '../../kube/client/connection.ts'
import { type ClosableKubeClient, createKubeClient, type KubeClientOptions } from '../../kube/client/kube-client.ts'
import { mergeKubeconfigFiles } from '../../kube/client/kubeconfig-files.ts'
import { KOBE_VERSION } from '../../version.ts'
import { EXIT, UserError } from '../user-error.ts'
import { originOf } from './kubeconfig-origin.ts'

export interface HostOptions {
  readonly kubeconfig?: readonly string[]
  readonly inCluster: boolean
}

export const connectWith = (options: KubeClientOptions): ClosableKubeClient =>
  createKubeClient({ ...options, env: processEnv(), userAgent: `kobe/${KOBE_VERSION}` })

export const connectHost = ({ kubeconfig, inCluster }: HostOptions, fix: string): ClosableKubeClient =>
  explainingKubeconfig(fix, () =>
    connectWith(
      kubeconfig === undefined
        ? { inCluster }
        : { kubeconfig: mergeKubeconfigFiles(kubeconfig), origin: originOf(kubeconfig) },
    ),
  )

/** Calls `connect`, and turns an error about a missing or unusable kubeconfig into a usage error whose advice is `fix`. */
export function explainingKubeconfig<T>(fix: string, connect: () => T): T {
  try {
    return connect()
  } catch (error) {
    if (!(error instanceof KubeconfigError)) throw error
    throw new UserError(error.message, {
      fix,
      exitCode: EXIT.usage,
      cause: error,
    })
  }
}
