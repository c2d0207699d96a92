/** Rules between the fields of a pod or a pod template. */
import { goStruct } from '../../schema/field-error.ts'
import { validateDivisor } from '../validation/environment.ts'
import type { Field } from '../validation/field.ts'
import { subdomain } from '../validation/syntax.ts'
import { checkOnePerFamily } from './network.ts'
import { checkAnnotations, checkProfilesMatch } from './pod-annotations.ts'
import { checkPodResources } from './pod-resources.ts'
import { checkPodSecurity, containersIn } from './pod-security.ts'

export function checkTemplate(template: Field): void {
  const [spec, annotations] = [
    template.get('spec'),
    template.get('annotations').with(template.get('metadata.annotations').value),
  ]
  checkSpec(spec)
  annotations.atMostBytes(256 * 1024)
  checkAnnotations(annotations, spec)
  checkProfilesMatch(annotations, spec)
}

export function checkPod(pod: Field): void {
  const spec = pod.get('spec')
  checkSpec(spec)
  checkAnnotations(pod.get('metadata.annotations'), spec)
  for (const image of containersIn(spec).map((container) => container.get('image')))
    if (image.text !== image.text.trim()) image.invalid('must not have leading or trailing whitespace')
  for (const volume of spec.items('volumes')) {
    volume.get('image').ifSet((image) => image.get('reference').required())
    for (const source of spec.get('serviceAccountName').isSet ? [] : volume.items('projected.sources'))
      source.get('serviceAccountToken').forbidden('must not be specified when serviceAccountName is not set')
  }
  checkEphemeralClaims(spec.items('volumes'), pod.get('metadata.name').text)
}

export function checkNewPod(pod: Field): void {
  const spec = pod.get('spec')
  if (spec.get('schedulingGates').isSet)
    spec.get('nodeName').forbidden('cannot be set until all schedulingGates have been cleared')
  checkProfilesMatch(pod.get('metadata.annotations'), spec)
}

export function checkPodStatus(pod: Field): void {
  for (const list of pod.present('status.podIPs', 'status.hostIPs')) {
    const addresses = pod.items(list.path).map((address) => address.get('ip').text)
    checkOnePerFamily(list.with(goStruct(addresses.map((IP) => ({ IP })))), addresses)
  }
  const claims = new Set(pod.items('spec.resourceClaims').map((claim) => claim.get('name').text))
  for (const name of pod.items('status.resourceClaimStatuses').map((status) => status.get('name')))
    if (!claims.has(name.text)) name.invalid('must match the name of an entry in `spec.resourceClaims`')
}

function checkSpec(spec: Field): void {
  const volumes = spec.items('volumes')
  volumes.forEach(checkVolume)
  const byName = new Map(volumes.map((volume) => [volume.get('name').text, volume]))
  for (const container of containersIn(spec)) {
    checkRestartRules(container)
    checkDevices(container)
    for (const variable of container.items('env')) checkVariable(variable, byName)
  }
  for (const container of spec.items('initContainers').filter((one) => one.get('restartPolicy').text !== 'Always'))
    for (const policy of container.items('resizePolicy').map((one) => one.get('restartPolicy')))
      if (policy.text === 'RestartContainer')
        policy.invalid("must not be set to 'RestartContainer' for non-sidecar initContainers")
  checkPodResources(spec)
  checkPodSecurity(spec)
  checkNames(spec)
  termsOf(spec).forEach(checkLabelKeys)
}

function checkNames(spec: Field): void {
  spec.get('hostnameOverride').atMostBytes(64)
  const [list, searches] = [spec.get('dnsConfig.searches'), spec.items('dnsConfig.searches')]
  if (searches.length > 32) list.invalid('must not have more than 32 search paths')
  if (searches.map(({ text }) => text).join(' ').length > 2048)
    list.invalid('must not have more than 2048 characters (including spaces) in the search list')
}

function checkRestartRules(container: Field): void {
  const rules = container.items('restartPolicyRules')
  if (rules.length === 0) return
  container.get('restartPolicy').required('must specify restartPolicy when restart rules are used')
  container.get('restartPolicyRules').atMostItems(20)
  for (const rule of rules) {
    rule.get('action').oneOf('Restart', 'RestartAllContainers')
    rule.get('exitCodes').required('must be specified')?.get('operator').oneOf('In', 'NotIn')
    rule.get('exitCodes.values').atMostItems(255)
  }
}

function checkDevices(container: Field): void {
  if (!container.get('volumeDevices').isSet) return
  const sides = [
    ['volumeMounts', 'mountPath', 'volumeDevices', 'devicePath'],
    ['volumeDevices', 'devicePath', 'volumeMounts', 'mountPath'],
  ] as const
  for (const [list, path, otherList, otherPath] of sides) {
    const taken = (name: string) => new Set(container.items(otherList).map((other) => other.get(name).text))
    const [names, paths] = [taken('name'), taken(otherPath)]
    for (const use of container.items(list)) {
      if (names.has(use.get('name').text)) use.get('name').invalid(`must not already exist in ${otherList}`)
      if (paths.has(use.get(path).text)) use.get(path).invalid(`must not already exist as a path in ${otherList}`)
    }
  }
}

function checkVariable(variable: Field, volumes: ReadonlyMap<string, Field>): void {
  variable.get('valueFrom.fileKeyRef.volumeName').ifSet((name) => {
    const volume = volumes.get(name.text)
    if (volume === undefined) name.notFound()
    else if (!volume.get('emptyDir').isSet) name.invalid('referenced volume must be of type emptyDir')
  })
  variable.get('valueFrom.resourceFieldRef').ifSet((reference) => {
    if (reference.get('resource').text.includes('.hugepages-')) validateDivisor(reference, 'hugepages')
  })
}

function checkVolume(volume: Field): void {
  volume.get('image.pullPolicy').oneOf('Always', 'IfNotPresent', 'Never')
  const sources = volume.items('projected.sources')
  for (const file of [volume, ...sources].flatMap((owner) => owner.items('secret.items', 'configMap.items')))
    if (/^\.\.[^/]/.test(file.get('path').text)) file.get('path').invalid("must not start with '..'")
  for (const source of sources)
    source
      .get('serviceAccountToken.expirationSeconds')
      .atMost(2 ** 32, 'may not specify a duration larger than 2^32 seconds')
  const options = volume.get('flexVolume.options')
  for (const key of options.keys().filter((name) => /^([^/]*\.)?(kubernetes|k8s)\.io(\/|$)/i.test(name)))
    options.entry(key).with(key).invalid('kubernetes.io and k8s.io namespaces are reserved')
}

/** The claim of an ephemeral volume is named after the pod and the volume. */
function checkEphemeralClaims(volumes: readonly Field[], pod: string): void {
  const claims = new Set<string>()
  for (const name of volumes.filter((volume) => volume.get('ephemeral').isSet).map((volume) => volume.get('name'))) {
    const claim = `${pod}-${name.text}`
    claims.add(claim)
    if (pod !== '' && claim.length > 253)
      name.is(() => subdomain(claim).map((problem) => `PVC name "${claim}": ${problem}`))
  }
  for (const name of volumes.flatMap((volume) => volume.present('persistentVolumeClaim.claimName')))
    if (claims.has(name.text)) name.invalid('must not reference a PVC that gets created for an ephemeral volume')
}

const termsOf = (spec: Field): Field[] => [
  ...spec.items('topologySpreadConstraints'),
  ...spec
    .present('affinity.podAffinity', 'affinity.podAntiAffinity')
    .flatMap((affinity) => [
      ...affinity.items('requiredDuringSchedulingIgnoredDuringExecution'),
      ...affinity.items('preferredDuringSchedulingIgnoredDuringExecution').map((one) => one.get('podAffinityTerm')),
    ]),
]

/** A pod's keys have been merged into its selector, so a key that the user also put there occurs twice. */
function checkLabelKeys(term: Field): void {
  const seen = new Set(term.get('labelSelector.matchLabels').keys())
  const repeated = new Set<string>()
  for (const { text } of term.items('labelSelector.matchExpressions').map((one) => one.get('key')))
    (seen.has(text) ? repeated : seen).add(text)
  const mismatched = new Set(term.items('mismatchLabelKeys').map(({ text }) => text))
  for (const [index, key] of term.items('matchLabelKeys').entries()) {
    if (repeated.has(key.text))
      term.entry(String(index)).with(key.text).invalid('exists in both matchLabelKeys and labelSelector')
    if (mismatched.has(key.text)) key.invalid('exists in both matchLabelKeys and mismatchLabelKeys')
  }
}
