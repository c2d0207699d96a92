/** Validates a pod spec, in a Pod and in every pod template. */

import type { Field, Syntax } from '../../validation/field.ts'
import { validateLabels } from '../../validation/labels.ts'
import { dnsLabel, ipAddress, qualifiedName, subdomain } from '../../validation/syntax.ts'
import { validateContainers } from './containers.ts'
import { validatePodResources } from './resources.ts'
import { validateScheduling } from './scheduling.ts'
import { validatePodSecurity } from './security.ts'
import { validateVolumes } from './volumes.ts'

export function validatePodSpec(spec: Field): void {
  validateContainers(spec, validateVolumes(spec))
  validatePodResources(spec.onWrite)
  spec.get('restartPolicy').oneOf('Always', 'OnFailure', 'Never')
  validateDns(spec)
  spec.get('preemptionPolicy').oneOf('Never', 'PreemptLowerPriority')
  validateLabels(spec.get('nodeSelector'))
  validatePodSecurity(spec)
  for (const gate of spec.items('readinessGates')) gate.get('conditionType').is(qualifiedName)
  for (const name of spec.present('serviceAccountName', 'nodeName', 'priorityClassName', 'runtimeClassName'))
    name.is(subdomain)
  spec.get('activeDeadlineSeconds').between(1, 2_147_483_647)
  for (const name of spec.present('hostname', 'subdomain')) name.is(dnsLabel)
  spec.get('hostnameOverride').is(subdomain)
  spec.onWrite.get('hostnameOverride').atMostBytes(64)
  for (const name of ['hostNetwork', 'setHostnameAsFQDN'])
    if (spec.get(name).value === true)
      spec.get('hostnameOverride').forbidden(`may not be specified when ${name} is true`)
  validateScheduling(spec)
  spec.get('os').ifSet((os) => os.with(os.get('name').required()?.value).oneOf('linux', 'windows'))
}

/** Checks a DNS search domain. Unlike other subdomains, it may be `.`, end in a dot, and contain underscores. */
const searchDomain: Syntax = (text) => (text === '.' ? [] : subdomain(text.replace(/\.$/, '').replaceAll('_', 'a')))

function validateDns(spec: Field): void {
  const policy = spec.get('dnsPolicy')
  const config = spec.get('dnsConfig')
  policy.oneOf('ClusterFirstWithHostNet', 'ClusterFirst', 'Default', 'None')
  if (policy.text === 'None') {
    config
      .required('must provide `dnsConfig` when `dnsPolicy` is None')
      ?.get('nameservers')
      .required('must provide at least one DNS nameserver when `dnsPolicy` is None')
  }
  if (config.items('nameservers').length > 3) config.get('nameservers').invalid('must not have more than 3 nameservers')
  for (const server of config.items('nameservers')) server.is(ipAddress)
  validateSearches(config)
  for (const option of config.items('options')) option.with(option.get('name').value).required('must not be empty')
  for (const alias of spec.items('hostAliases')) {
    alias.get('ip').is(ipAddress)
    for (const name of alias.items('hostnames')) name.is(subdomain)
  }
}

function validateSearches(config: Field): void {
  for (const domain of config.items('searches')) domain.is(searchDomain)
  const list = config.onWrite.get('searches')
  const searches = config.texts('searches')
  if (searches.length > 32) list.invalid('must not have more than 32 search paths')
  if (searches.join(' ').length > 2048)
    list.invalid('must not have more than 2048 characters (including spaces) in the search list')
}
