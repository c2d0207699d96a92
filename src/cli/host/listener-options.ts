/** The options of the HTTPS listener, shared by `kobe up` and `kobe operator`. */

import { resolve } from 'node:path'
import { omitUndefined } from '../../base/omit-undefined.ts'
import { ConfigError } from '../../config.ts'
import type { ListenerOptions } from '../../operator/tls/listener-tls.ts'
import { type CommandContext, type CommandInput, type OptionDefinition, stringOption } from '../define-command.ts'
import { UserError } from '../user-error.ts'

export const LISTENER_OPTIONS: readonly OptionDefinition[] = [
  { flags: '--listen <address>', description: 'address of the HTTPS listener', default: '127.0.0.1' },
  {
    flags: '--public-url <url>',
    description: 'base URL in kubeconfigs and in the self-issued certificate (default: the HTTPS listener)',
  },
  {
    flags: '--tls-cert <path>',
    description: 'PEM certificate chain to serve (default: self-issued)',
    complete: 'file',
  },
  { flags: '--tls-key <path>', description: 'PEM private key of --tls-cert', complete: 'file' },
  {
    flags: '--tls-ca <path>',
    description:
      'PEM CA to put in kubeconfigs (default: the self-issued CA; with --tls-cert, clients use their system CAs)',
    complete: 'file',
  },
  {
    flags: '--metrics-auth',
    description: 'require the token in the Secret kobe-metrics for /metrics (default, except on loopback)',
  },
  { flags: '--no-metrics-auth', description: 'let anybody read /metrics' },
]

export function listenerOptions({ cwd, output }: CommandContext, input: CommandInput): ListenerOptions {
  const [tlsCert, tlsKey, tlsCa] = (['tlsCert', 'tlsKey', 'tlsCa'] as const).map((name) => {
    const path = stringOption(input, name)
    return path === undefined ? undefined : resolve(cwd, path)
  })
  const publicUrl = stringOption(input, 'publicUrl')
  if (publicUrl !== undefined && !(URL.canParse(publicUrl) && /^https?:\/\//i.test(publicUrl))) {
    throw new ConfigError(`--public-url ${publicUrl} is not a URL; use a value such as https://kobe.example.com:7443`)
  }
  if (publicUrl?.startsWith('http:'))
    output.note('kobe: kubectl sends no token to an http:// server; use https:// in --public-url')
  const listen = stringOption(input, 'listen') ?? '127.0.0.1'
  const { metricsAuth } = input.options
  return omitUndefined({ listen, publicUrl, tlsCert, tlsKey, tlsCa, metricsAuth })
}

/** Throws on Windows, because Kobe's servers need `ps`, Unix sockets, signals and a POSIX shell. */
export function requireServerRuntime(command: string): void {
  if (process.platform === 'win32') throw new UserError(`\`kobe ${command}\` does not run on Windows, so run it in WSL`)
}
