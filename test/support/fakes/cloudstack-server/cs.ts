/** `cs`, the CloudStack client from PyPI. */
import { judgeCommand } from '../../../../scripts/assets/judges.ts'
import { run } from '../../run.ts'

export const CS = judgeCommand('cs')

export interface CsAccount {
  readonly url: string
  readonly apiKey: string
  readonly secretKey: string
}

/** `body` is the result, or the error of the request or of its job. */
export async function cs({ url, apiKey, secretKey }: CsAccount, ...args: string[]) {
  const [program, ...rest] = CS!
  const env = {
    CLOUDSTACK_ENDPOINT: url,
    CLOUDSTACK_KEY: apiKey,
    CLOUDSTACK_SECRET: secretKey,
    CLOUDSTACK_POLL_INTERVAL: '0.3',
    CLOUDSTACK_TIMEOUT: '60',
  }
  const { code, stdout, stderr } = await run(program, [...rest, ...args], { env, timeoutMs: 600_000 })
  if (code !== 0 && stdout === '') throw new Error(`cs ${args.join(' ')}: ${stderr}`)
  const json = JSON.parse(stdout || '{}')
  const content = code === 0 ? json : json[Object.keys(json)[0]!]
  return { code, body: code === 0 ? content : (content.jobresult ?? content) }
}
