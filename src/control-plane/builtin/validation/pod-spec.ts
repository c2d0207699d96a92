/** A pod's spec, in a Pod and in every pod template. */

import type { FieldError } from '../../schema/schema.ts'
import { labels } from '../strategies/checks.ts'
import { validateContainers } from './containers.ts'
import { errorsOf, type Field, type Syntax } from './field.ts'
import { validateScheduling } from './scheduling.ts'
import { validatePodSecurity } from './security-context.ts'
import { dnsLabel, ipAddress, qualifiedName, subdomain } from './syntax.ts'
import { validateVolumes } from './volumes.ts'

export function validatePodTemplate(template: unknown, path: string): FieldError[] {
  return errorsOf(validateTemplate, template, path)
}

function validateTemplate(template: Field): void {
  template.get('labels').with(template.get('metadata.labels').value).check(labels)
  for (const key of template.get('metadata.annotations').keys())
    template
      .get('annotations')
      .with(key)
      .is((text) => qualifiedName(text.toLowerCase()))
  validatePodSpec(template.get('spec'))
  template.get('spec.ephemeralContainers').forbidden('ephemeral containers not allowed in pod template')
}

export function validatePodSpec(spec: Field): void {
  validateContainers(spec, validateVolumes(spec))
  spec.get('restartPolicy').oneOf('Always', 'OnFailure', 'Never')
  validateDns(spec)
  spec.get('preemptionPolicy').oneOf('Never', 'PreemptLowerPriority')
  spec.get('nodeSelector').check(labels)
  validatePodSecurity(spec)
  for (const gate of spec.items('readinessGates')) gate.get('conditionType').is(qualifiedName)
  for (const name of spec.present('serviceAccountName', 'nodeName', 'priorityClassName', 'runtimeClassName'))
    name.is(subdomain)
  spec.get('activeDeadlineSeconds').between(1, 2_147_483_647)
  for (const name of spec.present('hostname', 'subdomain')) name.is(dnsLabel)
  spec.get('hostnameOverride').is(subdomain)
  for (const name of ['hostNetwork', 'setHostnameAsFQDN'])
    if (spec.get(name).value === true)
      spec.get('hostnameOverride').forbidden(`may not be specified when ${name} is true`)
  validateScheduling(spec)
  spec.get('os').ifSet((os) => os.with(os.get('name').required()?.value).oneOf('linux', 'windows'))
}

/** A search domain may be the root, end in a dot, and contain underscores. */
const searchDomain: Syntax = (text) => (text === '.' ? [] : subdomain(text.replace(/\.$/, '').replaceAll('_', 'a')))

function validateDns(spec: Field): void {
  const [policy, config] = [spec.get('dnsPolicy'), spec.get('dnsConfig')]
  policy.oneOf('ClusterFirstWithHostNet', 'ClusterFirst', 'Default', 'None')
  if (policy.text === 'None') {
    config
      .required('must provide `dnsConfig` when `dnsPolicy` is None')
      ?.get('nameservers')
      .required('must provide at least one DNS nameserver when `dnsPolicy` is None')
  }
  if (config.items('nameservers').length > 3) config.get('nameservers').invalid('must not have more than 3 nameservers')
  for (const server of config.items('nameservers')) server.is(ipAddress)
  for (const domain of config.items('searches')) domain.is(searchDomain)
  for (const option of config.items('options')) option.with(option.get('name').value).required('must not be empty')
  for (const alias of spec.items('hostAliases')) {
    alias.get('ip').is(ipAddress)
    for (const name of alias.items('hostnames')) name.is(subdomain)
  }
}
