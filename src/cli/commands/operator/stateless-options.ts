/** The options of `kobe operator` that the Helm chart sets. */

import { omitUndefined } from '../../../base/omit-undefined.ts'
import { ConfigError } from '../../../config.ts'
import type { StatelessFlags } from '../../../operator/tls/stateless/exposure.ts'
import {
  type CommandInput,
  firstGiven,
  flagOf,
  type OptionDefinition,
  type OptionName,
  stringOption,
} from '../../define-command.ts'

export const STATELESS_OPTIONS: readonly OptionDefinition[] = [
  {
    flags: '--stateless',
    description: 'keep the CA and diagnostics in Secrets and run no embedded members, as the Helm chart does',
  },
  { flags: '--tls-secret <name>', description: 'with --stateless: TLS Secret for --public-url' },
  { flags: '--tls-offload', description: 'with --stateless: a load balancer serves a publicly trusted certificate' },
  {
    flags: '--client-namespaces <names>',
    description: "with --stateless: namespaces whose ConfigMap kobe-client gets Kobe's address and CA, comma-separated",
  },
]

export function statelessOptions(input: CommandInput): StatelessFlags | undefined {
  const refuse = (names: readonly OptionName[], problem: string): void => {
    const given = firstGiven(input, names)
    if (given !== undefined) throw new ConfigError(`${flagOf(given)} ${problem}`)
  }
  if (input.options.stateless !== true) {
    refuse(['tlsSecret', 'tlsOffload', 'clientNamespaces'], 'needs --stateless')
    return undefined
  }
  refuse(['stateDir'], 'has no effect with --stateless')
  refuse(['tlsCert', 'tlsKey', 'tlsCa'], 'has no effect with --stateless; use --tls-secret')
  if (stringOption(input, 'publicUrl') === undefined) refuse(['tlsSecret', 'tlsOffload'], 'needs --public-url')
  return omitUndefined({
    tlsSecret: stringOption(input, 'tlsSecret'),
    tlsOffload: input.options.tlsOffload === true,
    clientNamespaces: stringOption(input, 'clientNamespaces')?.split(',').filter(Boolean) ?? [],
  })
}
