/** Credentials that client-node knows how to get: exec plugins, OIDC and cloud providers, proxies. */
import type { Agent } from 'node:http'
import type { RequestOptions } from 'node:https'
import type { KubeConfig } from '@kubernetes/client-node'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { type Connection, type Credentials, KubeconfigError } from './connection.ts'

async function load(source: { readonly text: string; readonly directory?: string }): Promise<KubeConfig> {
  const { KubeConfig } = await import('@kubernetes/client-node')
  const config = new KubeConfig()
  config.loadFromString(source.text)
  if (source.directory !== undefined) config.makePathsAbsolute(source.directory)
  const exec = config.getCurrentUser()?.exec
  if (exec) {
    // Plugins choose their output format by it, and some refuse to run without.
    const info = { apiVersion: exec.apiVersion, kind: 'ExecCredential', spec: { interactive: false } }
    exec.env = [{ name: 'KUBERNETES_EXEC_INFO', value: JSON.stringify(info) }, ...(exec.env ?? [])]
  }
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

/** client-node keeps a token until it ends and runs the plugin again then. */
async function ask(config: KubeConfig): Promise<Credentials> {
  const options: RequestOptions = {}
  try {
    await config.applyToHTTPSOptions(options)
  } catch (cause) {
    // A plugin's output may hold a token, so only the fact is told.
    throw new KubeconfigError('kubeconfig: the credential plugin of the user failed; run it by hand to see why', {
      cause: new Error((cause as Error).name),
    })
  }
  const cert = pem(options.cert)
  const key = pem(options.key)
  const proxied = config.getCurrentCluster()?.proxyUrl !== undefined
  return omitUndefined({
    headers: headersOf(options),
    cert,
    key,
    agent: proxied && options.agent ? (options.agent as Agent) : undefined,
  })
}

/** Imports client-node at the first request, not before. */
export function pluginCredentials(source: {
  readonly text: string
  readonly directory?: string
}): Pick<Connection, 'credentials' | 'rejected'> {
  let config: KubeConfig | undefined
  let latest: Credentials | undefined
  /** Requests that come together share one run of the plugin. */
  let pending: Promise<Credentials> | undefined
  const fetch = async (): Promise<Credentials> => {
    config ??= await load(source)
    latest = await ask(config)
    return latest
  }
  return {
    credentials() {
      pending ??= fetch().finally(() => {
        pending = undefined
      })
      return pending
    },
    // Loading anew is the only way to empty client-node's cache. An auth-provider would lose its rotated refresh token by it.
    rejected({ headers, cert }) {
      const isLatest = headers['authorization'] === latest?.headers['authorization'] && cert === latest?.cert
      if (isLatest && pending === undefined && config?.getCurrentUser()?.exec) config = undefined
    },
  }
}
