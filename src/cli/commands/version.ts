import { KobeError } from '../../client/errors.ts'
import { KOBE_VERSION } from '../../version.ts'
import { type CommandContext, defineCommand } from '../define-command.ts'

export const versionCommand = defineCommand({
  details: 'An unreachable server is reported but is not an error.',
  examples: [['kobe version -o json', 'for a script']],
  async run(context) {
    const { output, format } = context
    const server = await endpointVersion(context)
    if (format === 'json' || format === 'yaml') {
      await output.data({ cliVersion: KOBE_VERSION, ...server }, format)
      return 0
    }
    output.line(`kobe ${KOBE_VERSION}`)
    output.line(`${server.target === undefined ? '' : `${server.target} `}${server.endpoint} ${server.endpointVersion}`)
    return 0
  },
})

interface ServerVersion {
  readonly target?: string
  readonly endpoint: string
  readonly endpointVersion: string
}

async function endpointVersion(context: CommandContext): Promise<ServerVersion> {
  let server = { endpoint: 'endpoint' }
  try {
    const { target, call } = await context.api()
    server = { endpoint: target.endpoint, ...(target.name === undefined ? {} : { target: target.name }) }
    return { ...server, endpointVersion: (await call('getStatus', {}, { signal: context.signal })).version }
  } catch (error) {
    if (!(error instanceof KobeError)) throw error
    return { ...server, endpointVersion: `unavailable (${error.message})` }
  }
}
