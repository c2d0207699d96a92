/** Validates the pod annotations that Kubernetes itself reads: AppArmor and seccomp profiles, mirror pod and deletion cost. */

import { quoteGo } from '../../../../../base/quote-go.ts'
import type { Field } from '../../validation/field.ts'
import { relativePath } from '../../validation/syntax.ts'
import { containersIn } from './security.ts'

export const APP_ARMOR = 'container.apparmor.security.beta.kubernetes.io/'
const POD_SECCOMP = 'seccomp.security.alpha.kubernetes.io/pod'
const SECCOMP = 'container.seccomp.security.alpha.kubernetes.io/'
const MIRROR = 'kubernetes.io/config.mirror'
const LOCALHOST = 'localhost/'

/**
 * Converts the value of an AppArmor or seccomp annotation to the equivalent `securityContext` profile. Returns
 * undefined if the value names no profile.
 */
export function profileOf(text: string): { type: string; localhostProfile?: string } | undefined {
  if (text.startsWith(LOCALHOST)) return { type: 'Localhost', localhostProfile: text.slice(LOCALHOST.length) }
  if (text === 'unconfined') return { type: 'Unconfined' }
  return text === 'runtime/default' ? { type: 'RuntimeDefault' } : undefined
}

const seccompOf = (text: string) => profileOf(text === 'docker/default' ? 'runtime/default' : text)

export function validateAnnotations(annotations: Field, spec: Field): void {
  if (!annotations.isSet) return
  if (!spec.get('nodeName').isSet)
    annotations
      .entry(MIRROR)
      .ifSet((mirror) => mirror.invalid('must set spec.nodeName if mirror pod annotation is set'))
  annotations.entry('controller.kubernetes.io/pod-deletion-cost').ifSet((cost) => {
    if (!/^(0|-\d+|[1-9]\d*)$/.test(cost.text) || cost.number !== (cost.number | 0))
      cost.invalid('must be a 32bit integer')
  })
  const names = new Set(containersIn(spec).map((container) => container.get('name').text))
  for (const key of annotations.keys()) {
    if (key.startsWith(APP_ARMOR)) validateAppArmor(annotations.entry(key), key.slice(APP_ARMOR.length), names)
    if (key === POD_SECCOMP || key.startsWith(SECCOMP)) validateSeccomp(annotations.child(key))
  }
}

function validateAppArmor(annotation: Field, container: string, names: ReadonlySet<string>): void {
  if (!names.has(container)) annotation.with(container).invalid('container not found')
  if (!annotation.isEmpty && profileOf(annotation.text) === undefined)
    annotation.invalid(`invalid AppArmor profile name: ${quoteGo(annotation.text)}`)
}

function validateSeccomp(annotation: Field): void {
  const profile = seccompOf(annotation.text)
  if (profile === undefined) annotation.invalid('must be a valid seccomp profile')
  annotation.with(profile?.localhostProfile).is(relativePath)
}

export function validateProfilesMatch(annotations: Field, spec: Field): void {
  if (!annotations.isSet) return
  validateMatch('seccomp', annotations.entry(POD_SECCOMP), spec.get('securityContext.seccompProfile'))
  for (const container of containersIn(spec)) {
    const name = container.get('name').text
    const own = container.get('securityContext.appArmorProfile')
    validateMatch('seccomp', annotations.entry(SECCOMP + name), container.get('securityContext.seccompProfile'))
    const effective = own.with(own.value ?? spec.get('securityContext.appArmorProfile').value)
    validateMatch('apparmor', annotations.entry(APP_ARMOR + name), effective)
  }
}

function validateMatch(title: string, annotation: Field, profile: Field): void {
  if (!annotation.isSet || !profile.isSet) return
  const wanted = seccompOf(annotation.text)
  const type = profile.get('type')
  const file = profile.get('localhostProfile')
  if (wanted?.type !== type.text) type.refuse(`${title} type in annotation and field must match`)
  else if (type.text === 'Localhost' && wanted.localhostProfile !== file.value)
    file.refuse(`${title} profile in annotation and field must match`)
}

export function validateAnnotationUpdate(pod: Field, old: Field): void {
  const after = pod.get('metadata.annotations')
  const before = old.get('metadata.annotations')
  for (const key of new Set([...after.keys(), ...before.keys()])) {
    if (!(key === MIRROR || key.startsWith(APP_ARMOR)) || after.entry(key).value === before.entry(key).value) continue
    const what = key === MIRROR ? 'mirror pod annotation' : 'AppArmor annotations'
    after.entry(key).refuse(`may not ${before.entry(key).isSet ? 'remove or update' : 'add'} ${what}`)
  }
}
