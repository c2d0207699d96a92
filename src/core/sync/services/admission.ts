/**
 * Defines the admission webhook that gives a guest's Service the cluster IP of its host copy, before any client can
 * read a different IP.
 */

import type { Service, ServiceSpec } from '../../../api/builtin/core.ts'
import type { MutatingWebhookConfiguration } from '../../../api/builtin/generated/types.ts'
import type { Draft } from '../../../api/resource.ts'
import { guestOf } from '../names.ts'
import type { Pair } from '../plan.ts'
import { builtInOf } from './built-in.ts'
import { newHostCopy, type ServiceContext } from './host-copy.ts'
import { isInAdmission } from './plan-service.ts'

export const WEBHOOK_NAME = 'services.vkobe.kobe.kunobi.ninja'

/**
 * Returns the guest's MutatingWebhookConfiguration. It spells out the defaults, so that the stored object equals this
 * one and is not written again.
 */
export function webhookConfiguration(url: string, caBundle: string): Draft<MutatingWebhookConfiguration> {
  const rule = { apiGroups: [''], apiVersions: ['v1'], resources: ['services'], scope: 'Namespaced' }
  // Only a new Service, or one that was ExternalName, needs a cluster IP. Other updates skip the webhook, and so still
  // work while the syncer restarts.
  const expression = "oldObject == null || oldObject.spec.type == 'ExternalName'"
  const webhook = {
    name: WEBHOOK_NAME,
    clientConfig: { url, caBundle },
    rules: [{ ...rule, operations: ['CREATE', 'UPDATE'] }],
    matchConditions: [{ name: 'has-no-address', expression }],
    namespaceSelector: {},
    objectSelector: {},
    matchPolicy: 'Equivalent',
    failurePolicy: 'Fail',
    reinvocationPolicy: 'Never',
    sideEffects: 'NoneOnDryRun',
    timeoutSeconds: 20,
    admissionReviewVersions: ['v1'],
  }
  return { metadata: { name: WEBHOOK_NAME }, webhooks: [webhook] }
}

export type Admission =
  | { readonly kind: 'Unchanged' }
  | { readonly kind: 'Allocated'; readonly allocated: ServiceSpec }
  | { readonly kind: 'CreateHostCopy'; readonly hostCopy: Draft<Service>; readonly leftover: Service | undefined }

/**
 * Decides how a Service under admission gets its cluster IP. The Service must already have a name. The host copy of a
 * Service that already has an IP is never changed.
 */
export function planAdmission(
  operation: 'CREATE' | 'UPDATE',
  service: Draft<Service>,
  { guest, host: hostCopy }: Pair<Service>,
  context: ServiceContext,
): Admission {
  // A request to create a Service that already exists is left unchanged. If it were given the stored Service's IP, it
  // would fail as Invalid, but clients expect AlreadyExists.
  if (guest !== undefined && (operation === 'CREATE' || guest.spec?.type !== 'ExternalName'))
    return { kind: 'Unchanged' }
  const builtIn = builtInOf(service.metadata)
  if (builtIn !== undefined) return { kind: 'Allocated', allocated: { clusterIP: context.settings[builtIn.address] } }
  const wanted = newHostCopy({ ...service, metadata: { ...service.metadata, uid: '' } }, context)
  if (hostCopy !== undefined && isUsable(hostCopy, wanted, guest))
    return { kind: 'Allocated', allocated: hostCopy.spec ?? {} }
  return { kind: 'CreateHostCopy', hostCopy: wanted, leftover: hostCopy && guestOf(hostCopy) && hostCopy }
}

function isUsable(hostCopy: Service, wanted: Draft<Service>, guest: Service | undefined): boolean {
  const isOwn = isInAdmission(hostCopy) || (guest !== undefined && guestOf(hostCopy)?.uid === guest.metadata.uid)
  const address = wanted.spec?.clusterIP ?? hostCopy.spec?.clusterIP
  return isOwn && hostCopy.metadata.deletionTimestamp === undefined && address === hostCopy.spec?.clusterIP
}
