/** Uses `@kubernetes/client-node` to get the credentials of a kubeconfig's `auth-provider`. */
import type { RequestOptions } from 'node:https'
import type { KubeConfig } from '@kubernetes/client-node'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { type Connection, type Credentials, KubeconfigError } from './connection.ts'

async function load(source: { readonly text: string; readonly directory?: string }): Promise<KubeConfig> {
  const { KubeConfig } = await import('@kubernetes/client-node')
  const config = new KubeConfig()
  config.loadFromString(source.text)
  if (source.directory !== undefined) config.makePathsAbsolute(source.directory)
  return config
}

function headersOf(options: RequestOptions): Record<string, string> {
  const headers: Record<string, string> = {}
  for (const [name, value] of Object.entries(options.headers ?? {})) headers[name.toLowerCase()] = String(value)
  if (options.auth) headers['authorization'] = `Basic ${Buffer.from(options.auth).toString('base64')}`
  return headers
}

function pem(value: RequestOptions['cert'] | RequestOptions['key']): string | undefined {
  return typeof value === 'string' || Buffer.isBuffer(value) ? value.toString() : undefined
}

/** Returns the current credentials from client-node, which caches a token and renews it when it expires. */
async function ask(config: KubeConfig): Promise<Credentials> {
  const options: RequestOptions = {}
  try {
    await config.applyToHTTPSOptions(options)
  } catch (cause) {
    // The original message is left out, because it may quote the plugin's output, which may contain a token.
    throw new KubeconfigError('kubeconfig: the credential plugin of the user failed; run it by hand to see why', {
      cause: new Error((cause as Error).name),
    })
  }
  const cert = pem(options.cert)
  const key = pem(options.key)
  return omitUndefined({
    headers: headersOf(options),
    cert,
    key,
  })
}

/**
 * Returns a function that gets credentials through client-node. The library is imported only at the first request,
 * because importing it is slow.
 */
export function pluginCredentials(source: {
  readonly text: string
  readonly directory?: string
}): Connection['credentials'] {
  let config: Promise<KubeConfig> | undefined
  /** The credential lookup that is in progress. Concurrent requests share it, so that a token is renewed only once. */
  let pending: Promise<Credentials> | undefined
  return () => {
    config ??= load(source)
    pending ??= config.then(ask).finally(() => {
      pending = undefined
    })
    return pending
  }
}
