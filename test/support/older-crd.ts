/** Makes a CRD look like that of an older release. */
import { CUSTOM_RESOURCE_DEFINITIONS } from '../../src/api/builtin/extensions.ts'
import type { ResourceType } from '../../src/api/resource.ts'
import { customResourceDefinitions } from '../../src/api/v1alpha1/crds.ts'
import type { KubeClient } from '../../src/kube/client/client.ts'
import { systemClock } from '../../src/kube/clock.ts'
import { installCustomResources } from '../../src/kube/install-custom-resources.ts'

/** A JSON patch for the CRD. */
export const withoutStatusField = (field: string) => [
  { op: 'remove', path: `/spec/versions/0/schema/openAPIV3Schema/properties/status/properties/${field}` },
]

export const dropStatusField = (client: KubeClient, { plural, group }: ResourceType, field: string) =>
  client.patch(
    CUSTOM_RESOURCE_DEFINITIONS,
    { name: `${plural}.${group}` },
    { type: 'json', body: withoutStatusField(field) },
  )

export const upgradeCrds = (client: KubeClient) =>
  installCustomResources(client, customResourceDefinitions(), systemClock)
