import { KobeError } from '../../../client/errors.ts'
import { KOBE_VERSION } from '../../../version.ts'
import { type CommandContext, defineCommand } from '../../define-command.ts'

export const versionCommand = defineCommand({
  details: 'An unreachable server is reported but is not an error.',
  examples: [['kobe version -o json', 'for a script']],
  async run(context) {
    const { output } = context
    await output.result({ cliVersion: KOBE_VERSION, ...(await endpointVersion(context)) }, (server) => {
      output.line(`kobe ${KOBE_VERSION}`)
      output.line(
        `${server.target === undefined ? '' : `${server.target} `}${server.endpoint} ${server.endpointVersion}`,
      )
    })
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
    const { target } = await context.api()
    server = { endpoint: target.endpoint, ...(target.name === undefined ? {} : { target: target.name }) }
    return { ...server, endpointVersion: (await context.call('getStatus', {})).version }
  } catch (error) {
    if (!(error instanceof KobeError)) throw error
    return { ...server, endpointVersion: `unavailable (${error.message})` }
  }
}
