import { type KubeObject, kindsOf } from '../resource.ts'
import type { CoreCondition } from './common.ts'
import type { MutatingWebhookConfiguration } from './generated/types.ts'

export interface CustomResourceDefinition extends KubeObject {
  spec: {
    group: string
    scope: 'Namespaced' | 'Cluster'
    names: {
      plural: string
      singular: string
      kind: string
      listKind: string
      shortNames?: string[]
      categories?: string[]
    }
    versions: CustomResourceVersion[]
  }
  status?: { conditions?: CoreCondition[]; storedVersions?: string[] }
}

interface CustomResourceVersion {
  name: string
  served: boolean
  storage: boolean
  schema: { openAPIV3Schema: Record<string, unknown> }
  subresources?: {
    status?: Record<string, never>
    scale?: { specReplicasPath: string; statusReplicasPath: string; labelSelectorPath?: string }
  }
  additionalPrinterColumns?: Array<{
    name: string
    type: string
    jsonPath: string
    description?: string
    format?: string
    priority?: number
  }>
  selectableFields?: Array<{ jsonPath: string }>
}

export const CUSTOM_RESOURCE_DEFINITIONS = kindsOf('apiextensions.k8s.io')<CustomResourceDefinition>(
  'CustomResourceDefinition',
  'customresourcedefinitions',
  false,
)
export const MUTATING_WEBHOOKS = kindsOf('admissionregistration.k8s.io')<MutatingWebhookConfiguration>(
  'MutatingWebhookConfiguration',
  'mutatingwebhookconfigurations',
  false,
)
/** This kind reuses the type of MutatingWebhookConfiguration, because the two have the same fields except for `reinvocationPolicy`. */
export const VALIDATING_WEBHOOKS = kindsOf('admissionregistration.k8s.io')<MutatingWebhookConfiguration>(
  'ValidatingWebhookConfiguration',
  'validatingwebhookconfigurations',
  false,
)
export const API_SERVICES = kindsOf('apiregistration.k8s.io')('APIService', 'apiservices', false)

export type WebhookConfiguration = MutatingWebhookConfiguration
