/** Options that every command takes, before or after its name. */
import type { OptionDefinition } from './define-command.ts'
import { OUTPUT_FORMATS } from './terminal/output.ts'

export const OUTPUT_OPTIONS: readonly OptionDefinition[] = [
  { flags: '-o, --output <format>', description: 'output format (default: text)', choices: OUTPUT_FORMATS },
  { flags: '-q, --quiet', description: 'print only results, warnings and errors' },
]

/** Options that select the endpoint and its credentials. */
export const TARGET_OPTIONS: readonly OptionDefinition[] = [
  {
    flags: '--target <name>',
    description: 'named endpoint from `kobe config` (default: KOBE_TARGET)',
    complete: 'target',
  },
  {
    flags: '--endpoint <url>',
    description: 'base URL of the Kobe API (default: KOBE_ENDPOINT, else the target in use, else the local `kobe up`)',
  },
  {
    flags: '--token-file <path>',
    description: 'file with the bearer token (default: KOBE_TOKEN, else that of the target)',
    complete: 'file',
  },
  {
    flags: '--ca <path>',
    description:
      'PEM file with the CA of an https endpoint (default: that of the target, else KOBE_CA, else the system CAs)',
    complete: 'file',
  },
]
