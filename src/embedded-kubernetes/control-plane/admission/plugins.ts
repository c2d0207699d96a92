/**
 * Lists the admission plugins in kube-apiserver's order. First the mutating plugins run in this order, and then the
 * validating ones.
 *
 * IMPORTANT: every embedded API server loads this file, and `concerns` is called on each write that goes through
 * admission. Import only types and small checks here.
 */
import { at } from '../builtin/fields.ts'
import type { AdmissionSwitches } from '../options.ts'
import type { Store } from '../store/store.ts'
import { isExempt } from './match.ts'
import type { AdmissionHost, Change, Plugin } from './plugin.ts'
import { concernsPodSecurity } from './pod-security/concerns.ts'
import { MUTATING, VALIDATING } from './policy/kinds.ts'
import { mayWarn } from './warnings/kinds.ts'

export interface PluginEntry {
  /** The name by which the plugin is switched on or off. A plugin without a name cannot be switched off. */
  readonly name?: keyof AdmissionSwitches
  readonly phases: ReadonlyArray<'mutate' | 'validate'>
  /**
   * Reports, cheaply, whether the plugin may apply to the change. The plugin is not loaded until this returns true.
   * `change.object` and `change.oldObject` may both be undefined here.
   */
  concerns(store: Store, change: Change): boolean
  /** Imports and creates the plugin. An API server keeps the plugin once it has loaded. */
  load(host: AdmissionHost): Promise<Plugin>
}

const MUTATING_WEBHOOKS = 'mutatingwebhookconfigurations.admissionregistration.k8s.io'
const VALIDATING_WEBHOOKS = 'validatingwebhookconfigurations.admissionregistration.k8s.io'

const OWNERS = 'metadata.ownerReferences'
const PROTECTED = ['PersistentVolumeClaim', 'PersistentVolume', 'VolumeAttributesClass']

export const PLUGINS: readonly PluginEntry[] = [
  {
    phases: ['validate'],
    concerns: (_store, change) => mayWarn(change),
    load: async () => (await import('./warnings/plugin.ts')).fieldWarnings,
  },
  {
    phases: ['validate'],
    concerns: (_store, change) => is(change, 'CREATE', 'NetworkPolicy') || is(change, 'UPDATE', 'NetworkPolicy'),
    load: async (host) => (await import('./warnings/plugin.ts')).policyWarning(host),
  },
  {
    name: 'LimitRanger',
    phases: ['mutate', 'validate'],
    concerns: (store, { definition: { kind }, namespace }) =>
      (kind === 'Pod' || kind === 'PersistentVolumeClaim') && holds(store, 'limitranges', namespace),
    load: async (host) => (await import('./limit-range/plugin.ts')).createLimitRanger(host),
  },
  {
    name: 'ServiceAccount',
    phases: ['mutate'],
    concerns: (_store, change) => is(change, 'CREATE', 'Pod'),
    load: async (host) => (await import('./service-account.ts')).serviceAccount(host),
  },
  {
    name: 'TaintNodesByCondition',
    phases: ['mutate'],
    concerns: (_store, change) => is(change, 'CREATE', 'Node'),
    load: async () => (await import('./new-objects.ts')).nodeTaint,
  },
  {
    name: 'PodSecurity',
    phases: ['validate'],
    concerns: concernsPodSecurity,
    load: async (host) => (await import('./pod-security/plugin.ts')).podSecurity(host),
  },
  {
    phases: ['validate'],
    concerns: (_store, { definition, object }) =>
      object?.['globalDefault'] === true && definition.group === 'scheduling.k8s.io',
    load: async (host) => (await import('./classes.ts')).oneDefaultPriority(host),
  },
  {
    name: 'DefaultStorageClass',
    phases: ['mutate'],
    concerns: (_store, change) => is(change, 'CREATE', 'PersistentVolumeClaim'),
    load: async (host) => (await import('./classes.ts')).defaultStorageClass(host),
  },
  {
    name: 'StorageObjectInUseProtection',
    phases: ['mutate'],
    concerns: (_store, change) => PROTECTED.some((kind) => is(change, 'CREATE', kind)),
    load: async (host) => (await import('./new-objects.ts')).storageProtection(host),
  },
  {
    name: 'OwnerReferencesPermissionEnforcement',
    phases: ['validate'],
    concerns: (_store, { object, oldObject }) => (at(object, OWNERS) ?? at(oldObject, OWNERS)) !== undefined,
    load: async (host) => (await import('./owner-permissions.ts')).ownerPermissions(host),
  },
  {
    name: 'PersistentVolumeClaimResize',
    phases: ['validate'],
    concerns: (_store, change) => is(change, 'UPDATE', 'PersistentVolumeClaim'),
    load: async (host) => (await import('./classes.ts')).claimResize(host),
  },
  {
    name: 'RuntimeClass',
    phases: ['mutate'],
    concerns: (_store, change) =>
      is(change, 'CREATE', 'Pod') &&
      ['spec.runtimeClassName', 'spec.overhead'].some((path) => at(change.object, path) !== undefined),
    load: async (host) => (await import('./classes.ts')).runtimeClass(host),
  },
  {
    name: 'DefaultIngressClass',
    phases: ['mutate'],
    concerns: (_store, change) => is(change, 'CREATE', 'Ingress'),
    load: async (host) => (await import('./classes.ts')).defaultIngressClass(host),
  },
  {
    phases: ['validate'],
    concerns: (_store, { subresource }) => subresource === 'resize',
    load: async (host) => (await import('./pod-resize.ts')).podResize(host),
  },
  {
    name: 'MutatingAdmissionPolicy',
    phases: ['mutate'],
    concerns: (store, change) => store.collection(MUTATING.bindings).size > 0 && !isExempt(change),
    load: async (host) => (await import('./policy/mutating.ts')).mutatingPolicies(host),
  },
  {
    name: 'MutatingAdmissionWebhook',
    phases: ['mutate'],
    concerns: (store) => store.collection(MUTATING_WEBHOOKS).size > 0,
    load: async (host) => (await import('./webhook/webhooks.ts')).mutatingWebhooks(host, MUTATING_WEBHOOKS),
  },
  {
    phases: ['validate'],
    concerns: (_store, change) => isExempt(change) && change.definition.kind.includes('AdmissionPolicy'),
    load: async (host) => (await import('./policy/params-access.ts')).paramsAccess(host),
  },
  {
    name: 'ValidatingAdmissionPolicy',
    phases: ['validate'],
    concerns: (store, change) => store.collection(VALIDATING.bindings).size > 0 && !isExempt(change),
    load: async (host) => (await import('./policy/validating.ts')).validatingPolicies(host),
  },
  {
    name: 'ValidatingAdmissionWebhook',
    phases: ['validate'],
    concerns: (store) => store.collection(VALIDATING_WEBHOOKS).size > 0,
    load: async (host) => (await import('./webhook/webhooks.ts')).validatingWebhooks(host, VALIDATING_WEBHOOKS),
  },
  {
    name: 'ResourceQuota',
    phases: ['validate'],
    concerns: (store, { operation, namespace }) => operation !== 'DELETE' && holds(store, 'resourcequotas', namespace),
    load: async (host) => (await import('./quota/plugin.ts')).createQuotaPlugin(host),
  },
]

function is({ operation, subresource, definition }: Change, wanted: Change['operation'], kind: string): boolean {
  return operation === wanted && definition.kind === kind && subresource === '' && definition.origin === 'builtin'
}

function holds(store: Store, resource: string, namespace: string): boolean {
  const collection = store.collection(resource)
  return collection.size > 0 && collection.count(`${namespace}/`) > 0
}
