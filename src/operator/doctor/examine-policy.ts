/** Checks an AccessPolicy for `kobe doctor`. It reports the notes that `kobe status` shows, and whether the issuer's keys can be read. */
import { SECRETS, type Secret } from '../../api/builtin/core.ts'
import type { AccessPolicy } from '../../api/v1alpha1/access-policy.ts'
import { errorMessage } from '../../base/error-message.ts'
import { error, ok, orOk, type Verdict, warning } from '../../core/doctor/finding.ts'
import { notesOf } from '../../http/auth/authenticator.ts'
import { createCloudStackVerifier } from '../../http/auth/cloudstack-keys.ts'
import type { PolicyNote } from '../../http/auth/credential-verifier.ts'
import { loadKeys } from '../../http/auth/oidc/issuer.ts'
import { oidcNotes, whyUnusable } from '../../http/auth/oidc/verifier.ts'
import { sshNotes } from '../../http/auth/ssh/verifier.ts'
import { createStaticTokenVerifier } from '../../http/auth/static-token.ts'
import type { KubeClient } from '../../kube/client/client.ts'
import type { Clock } from '../../kube/clock.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'

const VERDICTS: Readonly<Record<PolicyNote['reason'], (message: string) => Verdict>> = {
  CredentialMissing: (message) => error(message, "create that Secret in the policy's namespace"),
  OpenToEverybody: (message) => warning(message, 'add that claim to the rule, under `match.claims`'),
  SharedIdentity: (message) => warning(message, "write each person's name as the comment of their key"),
  SpecIgnored: (message) => warning(message, 'correct or remove that part of the policy'),
}

export async function examinePolicy(
  { client, clock, namespace }: { client: KubeClient; clock: Clock; namespace: string },
  policy: AccessPolicy,
): Promise<Verdict[]> {
  const { token, cloudstack } = policy.spec.auth
  const secrets = new Map<string, Secret | undefined>()
  for (const name of [token?.secretRef, cloudstack?.secretRef])
    if (name !== undefined) secrets.set(name, await getIfPresent(client, SECRETS, { namespace, name }))
  const readSecret = (name: string) => secrets.get(name)
  const notes = notesOf(policy, [
    createStaticTokenVerifier(readSecret),
    createCloudStackVerifier(readSecret, clock),
    { method: 'oidc', notes: oidcNotes },
    { method: 'ssh', notes: sshNotes },
  ])
  return orOk(
    notes.map(({ reason, message }) => VERDICTS[reason](message)),
    'no fault is found in its credentials and rules',
  )
}

export async function askForKeys({ spec }: AccessPolicy): Promise<Verdict[]> {
  const { oidc } = spec.auth
  if (oidc === undefined || whyUnusable(oidc) !== undefined) return []
  const fix = "check `issuer` and `certificateAuthority`, and the operator's proxy and network policy"
  try {
    const { keys } = (await loadKeys(oidc)).jwks()
    return [keys.length > 0 ? ok('the keys of its issuer can be read') : error('its issuer publishes no keys', fix)]
  } catch (cause) {
    return [error(`the keys of its issuer cannot be read: ${errorMessage(cause)}`, fix)]
  }
}
