/** Admission policies and their bindings as they are stored. [k8s admissionregistration/v1] */

import type * as k8s from '../../../../api/builtin/generated/types.ts'

export interface PolicyResources {
  readonly policies: string
  readonly bindings: string
}

export const VALIDATING: PolicyResources = {
  policies: 'validatingadmissionpolicies.admissionregistration.k8s.io',
  bindings: 'validatingadmissionpolicybindings.admissionregistration.k8s.io',
}

export const MUTATING: PolicyResources = {
  policies: 'mutatingadmissionpolicies.admissionregistration.k8s.io',
  bindings: 'mutatingadmissionpolicybindings.admissionregistration.k8s.io',
}

export type MatchResources = k8s.MatchResources

export type NamedExpression = k8s.Variable

export type Validation = k8s.Validation

/** The spec of a ValidatingAdmissionPolicy or a MutatingAdmissionPolicy. */
export type PolicySpec = k8s.ValidatingAdmissionPolicySpec & k8s.MutatingAdmissionPolicySpec

/** The spec of a ValidatingAdmissionPolicyBinding or a MutatingAdmissionPolicyBinding. */
export type BindingSpec = Partial<k8s.ValidatingAdmissionPolicyBindingSpec>
