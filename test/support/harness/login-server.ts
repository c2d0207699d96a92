/** `kobe up` with an issuer beside it, and an administrator who does not go through the CLI. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { AccessPolicy } from '../../../src/api/v1alpha1/access-policy.ts'
import { createApi, type KobeApi } from '../../../src/client/api.ts'
import type { ClientFile } from '../../../src/client/target.ts'
import { startIssuer, type TestIssuer } from '../fakes/oidc-issuer.ts'
import { eventually, kubectl } from '../run.ts'
import { createTestKobe, type TestKobe } from './kobe.ts'

export interface LoginServer extends ClientFile, AsyncDisposable {
  readonly kobe: TestKobe
  readonly issuer: TestIssuer
  readonly admin: KobeApi
  /** Resolves when the server knows a new policy. */
  add(policy: AccessPolicy): Promise<void>
}

export async function startLoginServer(kobe: TestKobe = createTestKobe()): Promise<LoginServer> {
  await kobe.up()
  const file: ClientFile = JSON.parse(readFileSync(join(kobe.stateDir, 'client.json'), 'utf8'))
  const issuer = await startIssuer([`${file.endpoint}/`])
  const admin = createApi({ endpoint: file.endpoint, token: file.token, source: 'the test' })
  return {
    ...file,
    kobe,
    issuer,
    admin,
    async add(policy) {
      await kubectl(kobe.hostKubeconfig, ['create', '-f', '-'], { input: JSON.stringify(policy) })
      await eventually('the policy applies', 30_000, async () =>
        (await admin.call('getStatus', {})).auth.methods.some(
          ({ description }) => description === policy.metadata.name,
        ),
      )
    },
    async [Symbol.asyncDispose]() {
      await issuer[Symbol.asyncDispose]()
      await kobe.dispose()
    },
  }
}
