/** Runs examples/webhook-server.ts as a user would. */
import { randomBytes } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { eventually, NODE, ROOT, start } from '../../run.ts'

export interface ReferenceServer extends AsyncDisposable {
  readonly url: string
  readonly secret: string
  readonly secretFile: string
  log(): string
}

interface Options {
  /** The folder for the secret. */
  readonly dir: string
  readonly cluster: string
  readonly driver: 'file-driver.sh' | 'cluster-driver.sh'
  readonly env: Record<string, string>
  readonly args?: readonly string[]
}

export const newWebhookSecret = (): string => `whsec_${randomBytes(32).toString('base64')}`

export async function startReferenceServer({
  dir,
  cluster,
  driver,
  env,
  args = [],
}: Options): Promise<ReferenceServer> {
  const secret = newWebhookSecret()
  const secretFile = join(dir, 'webhook-secret')
  writeFileSync(secretFile, `${secret}\n`)
  const options = ['--cluster', cluster, '--secret-file', secretFile, '--driver', join(import.meta.dirname, driver)]
  const server = start(NODE, [join(ROOT, 'examples/webhook-server.ts'), ...options, '--port', '0', ...args], { env })
  const url = await eventually(
    'the webhook server listens',
    30_000,
    async () => /listening on (\S+)/.exec(server.output())?.[1],
  )
  return {
    url,
    secret,
    secretFile,
    log: server.output,
    async [Symbol.asyncDispose]() {
      server.child.kill()
      await server.exited
    },
  }
}
