/** Policies for logins, from the examples. The examples name public issuers, which no test may reach. */
import { parse } from 'yaml'
import type { AccessPolicy } from '../../src/api/v1alpha1/access-policy.ts'
import { readFromRoot } from './manual.ts'

type Auth = AccessPolicy['spec']['auth']

/** Returns `examples/access-policy-<name>.yaml` with these fields of `auth.oidc` or `auth.ssh`. */
export function examplePolicy(
  name: 'github' | 'gitlab' | 'people' | 'ssh',
  fields: (Partial<Auth['oidc']> & { issuer: string }) | Partial<NonNullable<Auth['ssh']>>,
): AccessPolicy {
  const policy = parse(readFromRoot(`examples/access-policy-${name}.yaml`))
  Object.assign(policy.spec.auth.oidc ?? policy.spec.auth.ssh, fields)
  return policy
}
