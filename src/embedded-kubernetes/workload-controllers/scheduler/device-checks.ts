/**
 * Checks that a pod's ResourceClaims, their templates and their DeviceClasses exist. No device drivers run here, so
 * every class is assumed to have devices.
 */
import type { Pod } from '../../../api/builtin/pod.ts'
import { isDeleting, type KubeObject, kindsOf } from '../../../api/resource.ts'
import type { KubeClient } from '../../../kube/client/client.ts'
import { getIfPresent } from '../../../kube/get-if-present.ts'
import type { Note } from '../engine/plan.ts'

interface Subrequest {
  readonly name: string
  readonly deviceClassName: string
}

interface ClaimSpec {
  readonly devices?: {
    readonly requests?: readonly { name: string; exactly?: Omit<Subrequest, 'name'>; firstAvailable?: Subrequest[] }[]
  }
}

const kind = kindsOf('resource.k8s.io')
const CLAIMS = kind<KubeObject & { spec: ClaimSpec }>('ResourceClaim', 'resourceclaims')
const TEMPLATES = kind<KubeObject & { spec: { spec: ClaimSpec } }>('ResourceClaimTemplate', 'resourceclaimtemplates')
const CLASSES = kind('DeviceClass', 'deviceclasses', false)

export type DeviceProblem = Pick<Note, 'reason' | 'message'>

const unschedulable = (message: string): DeviceProblem => ({ reason: 'FailedScheduling', message })

/**
 * Returns the first problem with the pod's ResourceClaims, if any. Few pods have such claims, so the objects are read
 * from the API server instead of being cached.
 */
export async function deviceProblem(client: KubeClient, { metadata, spec }: Pod): Promise<DeviceProblem | undefined> {
  for (const claim of spec.resourceClaims ?? []) {
    const ref = {
      namespace: metadata.namespace ?? '',
      name: claim.resourceClaimName ?? claim.resourceClaimTemplateName ?? '',
    }
    const problem = await (claim.resourceClaimName === undefined
      ? templateProblem(client, ref, claim.name)
      : claimProblem(client, ref))
    if (problem !== undefined) return problem
  }
  return undefined
}

type Ref = Record<'namespace' | 'name', string>

async function claimProblem(client: KubeClient, ref: Ref): Promise<DeviceProblem | undefined> {
  const claim = await getIfPresent(client, CLAIMS, ref)
  if (claim === undefined) return unschedulable(`could not find ResourceClaim "${ref.namespace}/${ref.name}"`)
  if (isDeleting(claim)) return unschedulable(`resourceclaim "${ref.name}" is being deleted`)
  return await classProblem(client, claim.spec)
}

async function templateProblem(client: KubeClient, ref: Ref, entry: string): Promise<DeviceProblem | undefined> {
  const template = await getIfPresent(client, TEMPLATES, ref)
  if (template !== undefined) return await classProblem(client, template.spec.spec)
  const message = `PodResourceClaim ${entry}: resource claim template "${ref.name}": resourceclaimtemplate.resource.k8s.io "${ref.name}" not found`
  return { reason: 'FailedResourceClaimCreation', message }
}

/**
 * Returns a problem if a request names a DeviceClass that does not exist. The class of every alternative in
 * `firstAvailable` must exist.
 */
async function classProblem(client: KubeClient, { devices }: ClaimSpec): Promise<DeviceProblem | undefined> {
  const requests = (devices?.requests ?? []).flatMap(({ name, exactly, firstAvailable = [] }) =>
    exactly ? { ...exactly, name } : firstAvailable.map((one) => ({ ...one, name: `${name}/${one.name}` })),
  )
  for (const { name, deviceClassName } of requests)
    if ((await getIfPresent(client, CLASSES, { name: deviceClassName })) === undefined)
      return unschedulable(`request ${name}: device class ${deviceClassName} does not exist`)
  return undefined
}
