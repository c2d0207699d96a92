/** Builds a member's `registries.yaml` with the logins and CAs of `backend.k3s.registries`. */
import { SECRETS, type Secret } from '../../api/builtin/core.ts'
import { Reason } from '../../api/v1alpha1/reasons.ts'
import { canonicalHost, dockerLogin } from '../../kube/docker-login.ts'
import { getIfPresent } from '../../kube/get-if-present.ts'
import { secretText } from '../../kube/secret-data.ts'
import { held } from '../parts/pods/causes.ts'
import { type HostMember, MemberProblemError } from '../parts/pods/member.ts'
import { type K3sInput, mirrorsOf, settingsOf } from './render/input.ts'
import { REGISTRIES_DIR } from './render/volumes.ts'

/**
 * Returns `registries.yaml` and the CA files that it refers to, keyed by file name.
 * @throws MemberProblemError if a registry's Secret is missing, or has neither a login nor a CA.
 */
export async function registryFiles(member: HostMember, input: K3sInput): Promise<Record<string, string>> {
  const files: Record<string, string> = {}
  const configs: Record<string, object> = {}
  for (const [index, { host, secretRef }] of (settingsOf(input).registries ?? []).entries()) {
    const { auth, ca } = await readRegistry(member, host, secretRef)
    if (ca !== undefined) files[`ca-${index}.crt`] = ca
    configs[canonicalHost(host)] = { auth, tls: ca && { ca_file: `${REGISTRIES_DIR}/ca-${index}.crt` } }
  }
  // The file is written as JSON, which is valid YAML and quotes passwords unambiguously.
  return { ...files, 'registries.yaml': JSON.stringify({ mirrors: mirrorsOf(input), configs }) }
}

async function readRegistry({ host: { client, name: namespace } }: HostMember, host: string, name: string) {
  const secret = await getIfPresent(client, SECRETS, { namespace, name })
  const auth = loginOf(secret, host)
  const ca = secretText(secret, 'ca.crt')
  if (auth !== undefined || ca !== undefined) return { auth, ca }
  const why = secret === undefined ? 'does not exist' : 'has neither a login for it nor a CA'
  const fix = 'It needs the keys username and password, .dockerconfigjson, or ca.crt'
  const message = `Secret ${namespace}/${name} for registry ${host} ${why}. ${fix}`
  throw new MemberProblemError(held(Reason.HostRefused, message))
}

function loginOf(secret: Secret | undefined, host: string): object | undefined {
  const username = secretText(secret, 'username')
  const password = secretText(secret, 'password')
  if (username !== undefined && password !== undefined) return { username, password }
  return dockerLogin(secretText(secret, '.dockerconfigjson'), host)
}
