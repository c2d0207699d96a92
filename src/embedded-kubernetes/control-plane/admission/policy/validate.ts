/** Validates admission policies, their bindings and match conditions when they are written. */

import { validateRule } from '../../builtin/validation/admission-rule.ts'
import { type Field, type Syntax, unique, uniqueBy } from '../../builtin/validation/field.ts'
import { validateSelector } from '../../builtin/validation/labels.ts'
import { pathSegment, qualifiedName, subdomain } from '../../builtin/validation/syntax.ts'
import { escapeFieldName } from '../../cel/field-names.ts'
import { labelProblems as dns1035 } from '../../crd/validate-names.ts'
import { tooManyError } from '../../schema/field-error.ts'
import { type CompiledPolicy, compileConditions, compilePolicy, INSTANTIATION_FAILED, type Program } from './compile.ts'
import type { NamedExpression, PolicySpec } from './kinds.ts'

/** The maximum number of `matchConditions` in one webhook or policy `[k8s]`. */
const MAX_CONDITIONS = 64
const MAX_ANNOTATIONS = 20
const MAX_ANNOTATION_BYTES = 5 * 1024

export function validateValidatingPolicy(policy: Field): void {
  const spec = policy.get('spec')
  const compiled = validateShared(spec, () => undefined)
  const validations = spec.get('validations')
  const annotations = spec.get('auditAnnotations')
  if (validations.isEmpty && annotations.isEmpty) {
    for (const field of [validations, annotations])
      field.missing('validations or auditAnnotations must contain at least one item')
  }
  for (const [index, item] of spec.items('validations').entries()) validateValidation(item, compiled.validations[index])
  const items = spec.items('auditAnnotations')
  if (items.length > MAX_ANNOTATIONS) annotations.invalid(`must not have more than ${MAX_ANNOTATIONS} auditAnnotations`)
  for (const [index, item] of items.entries()) {
    const key = item.get('key')
    const value = item.get('valueExpression')
    key.with(`${policy.get('metadata.name').text}/${key.text}`).is(qualifiedName)
    if (Buffer.byteLength(value.text.trim()) > MAX_ANNOTATION_BYTES)
      value.missing(`must not exceed ${MAX_ANNOTATION_BYTES} bytes in length`)
    else validateExpression(value, compiled.annotations[index], 'valueExpression is not specified')
  }
  uniqueBy(items, 'key')
}

export function validateMutatingPolicy(policy: Field): void {
  const spec = policy.get('spec')
  const compiled = validateShared(spec, refuseDeletions)
  spec.get('mutations').required('mutations must contain at least one item')
  for (const [index, item] of spec.items('mutations').entries()) validateMutation(item, compiled.mutations[index])
  spec.get('reinvocationPolicy').required()?.oneOf('IfNeeded', 'Never')
}

export function validateValidatingBinding(binding: Field): void {
  validateBinding(binding.get('spec'))
  const field = binding.get('spec.validationActions')
  const actions = binding.items('spec.validationActions')
  for (const action of actions) action.oneOf('Audit', 'Deny', 'Warn')
  unique(actions)
  if (['Deny', 'Warn'].every((action) => actions.some(({ text }) => text === action))) {
    field.invalid(
      'must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)',
    )
  }
  field.required('at least one validation action is required')
}

export function validateMutatingBinding(binding: Field): void {
  validateBinding(binding.get('spec'))
  refuseDeletions(binding.get('spec.matchResources'))
}

/** Validates the `matchConditions` of `owner`, which is a webhook or the spec of a policy. */
export function validateMatchConditions(
  owner: Field,
  programs: readonly Program[] = compileConditions(
    (owner.get('matchConditions').value ?? []) as NamedExpression[],
    false,
  ),
): void {
  const items = owner.items('matchConditions')
  if (items.length > MAX_CONDITIONS)
    owner.add(tooManyError(owner.get('matchConditions').path, items.length, MAX_CONDITIONS))
  for (const [index, item] of items.entries()) {
    validateExpression(item.get('expression'), programs[index])
    item.get('name').required()?.is(qualifiedName)
  }
  uniqueBy(items, 'name')
}

function validateShared(spec: Field, moreOfConstraints: (match: Field) => void): CompiledPolicy {
  const compiled = compilePolicy((spec.value ?? {}) as PolicySpec)
  spec.get('failurePolicy').oneOf('Fail', 'Ignore')
  spec.get('paramKind').ifSet(validateParamKind)
  const match = spec.get('matchConstraints')
  match.required()?.ifSet(validateMatch)
  if (match.isSet) match.get('resourceRules').required()
  moreOfConstraints(match)
  validateMatchConditions(spec, compiled.conditions)
  for (const [index, variable] of spec.items('variables').entries()) {
    variable.get('name').required('name is not specified')?.is(identifier)
    validateExpression(variable.get('expression'), compiled.variables[index]?.[1], 'expression is not specified')
  }
  return compiled
}

const identifier: Syntax = (name) =>
  /^[A-Za-z_]\w*$/.test(name) && escapeFieldName(name) !== `__${name}__` ? [] : ['must be a valid CEL identifier']

function validateExpression(field: Field, program: Program | undefined, ifEmpty = ''): void {
  const { text, problem } = program ?? {}
  if (field.text.trim() === '') field.missing(ifEmpty)
  else if (problem?.startsWith(INSTANTIATION_FAILED) === true) {
    field.add({ reason: 'InternalError', field: field.path, message: `Internal error: ${problem}` })
  } else if (problem !== undefined) field.with(text).invalid(problem)
}

function validateValidation(item: Field, compiled: CompiledPolicy['validations'][number] | undefined): void {
  validateExpression(item.get('expression'), compiled?.test, 'expression is not specified')
  for (const field of item.present('messageExpression', 'message')) {
    const text = field.text.trim()
    if (text === '') field.invalid('must be non-empty if specified')
    else if (field.path.endsWith('Expression')) validateExpression(field, compiled?.message)
    else if (/[\n\r]/.test(text)) field.invalid('must not contain line breaks')
  }
  item.get('reason').oneOf('Forbidden', 'Invalid', 'RequestEntityTooLarge')
}

function validateMutation(item: Field, program: Program | undefined): void {
  const type = item.get('patchType')
  type.required()?.oneOf('ApplyConfiguration', 'JSONPatch')
  if (type.text !== 'ApplyConfiguration' && type.text !== 'JSONPatch') return
  const [wanted, other] =
    type.text === 'JSONPatch' ? ['jsonPatch', 'applyConfiguration'] : ['applyConfiguration', 'jsonPatch']
  const source = item.get(wanted).required(`must be specified when patchType is ${type.text}`)
  if (source !== undefined) validateExpression(source.get('expression'), program)
  for (const field of item.present(other))
    field.with(`{${other}}`).invalid(`must not be specified when patchType is ${type.text}`)
}

function validateParamKind(paramKind: Field): void {
  const apiVersion = paramKind.get('apiVersion').required()
  if (apiVersion !== undefined) validateApiVersion(apiVersion)
  paramKind
    .get('kind')
    .required()
    ?.is((kind) =>
      dns1035(kind.toLowerCase()).map((rule) => `may have mixed case, but should otherwise match: ${rule}`),
    )
}

function validateApiVersion(field: Field): void {
  const [version = '', group = '', ...others] = field.text.split('/').reverse()
  if (others.length > 0) {
    field.invalid(`unexpected GroupVersion string: ${field.text}`)
    return
  }
  if (group !== '') field.with(group).is(subdomain)
  if (version === '') field.invalid('version must be specified')
  else field.with(version).is(dns1035)
}

function validateMatch(match: Field): void {
  match.get('matchPolicy').oneOf('Equivalent', 'Exact')
  match.present('namespaceSelector', 'objectSelector').forEach(validateSelector)
  for (const rule of match.items('resourceRules', 'excludeResourceRules')) {
    const names = rule.items('resourceNames')
    for (const name of names) name.is(pathSegment)
    unique(names)
    validateRule(rule)
  }
}

/** Reports an error for a rule that names the operation DELETE, because a deletion has no object to mutate. */
function refuseDeletions(match: Field): void {
  for (const operation of match.items('resourceRules').flatMap((rule) => rule.items('operations'))) {
    match.get('resourceRules.operations').with(operation.value).oneOf('*', 'CONNECT', 'CREATE', 'UPDATE')
  }
}

function validateBinding(spec: Field): void {
  spec.get('policyName').required()?.is(subdomain)
  spec.get('paramRef').ifSet(validateParamRef)
  spec.get('matchResources').ifSet(validateMatch)
}

function validateParamRef(ref: Field): void {
  const given = ref.present('name', 'selector')
  ref.get('name').is(pathSegment)
  validateSelector(ref.get('selector'))
  if (given.length === 0) ref.missing('one of name or selector must be specified')
  if (given.length === 2) for (const field of given) field.forbidden('name and selector are mutually exclusive')
  ref.get('parameterNotFoundAction').required()?.oneOf('Deny', 'Allow')
}
