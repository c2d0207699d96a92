/** Completes the policy of the local administrator, which `kobe up` stored before some permissions existed. */
import type { AccessRule } from '../api/v1alpha1/access-policy.ts'
import { ACCESS_POLICIES } from '../api/v1alpha1/resources.ts'
import type { KubeClient } from '../kube/client/client.ts'
import { fencedPatch } from '../kube/fenced-patch.ts'

/** Adds the fields of `adminRule` that the policy's first rule lacks. Fields that are already set are left unchanged. */
export async function grantNewPermissions(
  client: KubeClient,
  ref: { readonly name: string; readonly namespace: string },
  adminRule: AccessRule,
): Promise<void> {
  const policy = await client.get(ACCESS_POLICIES, ref)
  const [first, ...others] = policy.spec.rules
  if (first === undefined) return
  const rules: AccessRule[] = [{ ...adminRule, ...first }, ...others]
  const patch = fencedPatch(policy, { spec: { ...policy.spec, rules } })
  if (patch !== undefined) await client.patch(ACCESS_POLICIES, ref, patch)
}
