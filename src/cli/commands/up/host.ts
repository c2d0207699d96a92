/** Starts the API server that holds Kobe's own objects under `kobe up`, or connects to the one of `--host-kubeconfig`. */

import { type HostHandle, HostStartError, startHost } from '../../../backends/embedded/host-process.ts'
import { errorMessage } from '../../../base/error-message.ts'
import { omitUndefined } from '../../../base/omit-undefined.ts'
import { processEnv, readWebhookAllow } from '../../../config.ts'
import { createKubeClient } from '../../../kube/client/kube-client.ts'
import { mergeKubeconfigFiles } from '../../../kube/client/kubeconfig-files.ts'
import { isKubeError, type KubeErrorCode } from '../../../kube/errors.ts'
import { isLoopback } from '../../../net/proxy.ts'
import { compileCacheDir } from '../../../operator/start/compile-cache.ts'
import type { StateDir } from '../../../operator/start/state-dir.ts'
import { originOf } from '../../host/kubeconfig-origin.ts'
import { slowHostError } from '../../host/listen-error.ts'
import type { UpSettings } from '../../local-kobe/settings.ts'
import { EMBEDDED_VERSION, type UpContext, type UpOptions } from '../../local-kobe/up-options.ts'
import { EXIT, UserError } from '../../user-error.ts'

export type Storage = 'sqlite' | 'memory'

/**
 * Returns the storage type for this start, and throws if the state directory was created with the other one. Switching
 * to memory would silently lose its clusters.
 */
export function storageOf(options: UpOptions, settings: UpSettings, dir: StateDir): Storage {
  const wanted = options.memory ? 'memory' : 'sqlite'
  if (settings.storage === undefined || settings.storage === wanted) return wanted
  throw new UserError(`the state in ${dir.path} is kept ${settings.storage === 'memory' ? 'in memory' : 'on disk'}`, {
    fix: options.memory
      ? 'start without --memory, or choose another --state-dir'
      : 'delete it with `kobe down --purge`, or start with --memory',
    exitCode: EXIT.usage,
  })
}

/** Uses an external API server as the host, and never stops it. */
function givenHost(path: string): HostHandle {
  try {
    const kubeconfig = mergeKubeconfigFiles([path])
    const client = createKubeClient({ kubeconfig, env: processEnv() })
    const { server: url } = client
    client.close()
    const leaveIt = () => Promise.resolve()
    return {
      kubeconfig,
      origin: originOf([path]),
      url,
      caCert: '',
      pid: 0,
      adopted: true,
      damaged: [],
      stop: leaveIt,
      destroy: leaveIt,
      close: leaveIt,
    }
  } catch (cause) {
    const why = errorMessage(cause)
    throw new UserError(`--host-kubeconfig ${path} cannot be used`, { why, exitCode: EXIT.usage, cause })
  }
}

/**
 * Returns a user-facing error if the host API server was too slow, or if the host of `--host-kubeconfig` was
 * unreachable or denied access. Returns undefined for any other error.
 */
export function givenHostError(error: unknown, { hostKubeconfig }: UpOptions): UserError | undefined {
  if (hostKubeconfig === undefined || !isKubeError(error)) return slowHostError(error)
  const fix = HOST_FIXES[error.code]
  if (fix === undefined) return slowHostError(error)
  return new UserError(`the host in ${hostKubeconfig} cannot be used`, { why: error.message, fix, cause: error })
}

const HOST_FIXES: Partial<Record<KubeErrorCode, string>> = {
  Forbidden: 'grant that right, or use `kobe operator`, which needs only the rights in deploy/rbac',
  Unauthorized: 'renew the credential in that file',
  Unreachable: 'check the address in that file, and that its API server runs',
}

/**
 * Returns the addresses that admission webhooks of the embedded clusters may call. Loopback is allowed by default only
 * if nobody on another machine can lease a cluster, that is, if both the listen address and any public URL are
 * loopback.
 */
export function webhookAllowFor({ listen, publicUrl }: Pick<UpOptions, 'listen' | 'publicUrl'>): string[] {
  const urls = [
    `https://${listen.includes(':') ? `[${listen}]` : listen}`,
    ...(publicUrl === undefined ? [] : [publicUrl]),
  ]
  return readWebhookAllow(
    processEnv(),
    urls.every((url) => URL.canParse(url) && isLoopback(new URL(url))),
  )
}

export async function startHostFor(
  { options, dir }: Pick<UpContext, 'options' | 'dir'>,
  settings: UpSettings,
  storage: Storage,
): Promise<HostHandle> {
  if (options.hostKubeconfig !== undefined) return givenHost(options.hostKubeconfig)
  const port = options.hostPort ?? settings.hostPort
  const webhookAllow = webhookAllowFor(options)
  try {
    return await startHost(
      omitUndefined({
        stateDir: dir.host,
        storage,
        version: EMBEDDED_VERSION,
        compileCacheDir: compileCacheDir(dir.path),
        port,
        webhookAllow,
      }),
    )
  } catch (error) {
    if (!(error instanceof HostStartError)) throw error
    const fix =
      error.code === 'StorageCorrupt'
        ? `restore the file from a backup, or discard the state with \`kobe down --purge --state-dir ${dir.path}\``
        : undefined
    throw new UserError(
      error.message,
      omitUndefined({
        exitCode: EXIT.unavailable,
        cause: error,
        fix,
      }),
    )
  }
}
