/** Validates the regular, init and ephemeral containers of a pod. */

import { exactlyOne, type Field, unique, uniqueBy } from '../../validation/field.ts'
import { validateResources } from '../../validation/resources.ts'
import { dnsLabel, matching, PROTOCOLS, portName, validatePort } from '../../validation/syntax.ts'
import { validateEnvironment } from './environment.ts'
import { containersIn, validateContainerSecurity } from './security.ts'
import { type Volumes, validateMounts } from './volumes.ts'

const PROBES = ['livenessProbe', 'readinessProbe', 'startupProbe']
const headerName = matching([
  /^[-A-Za-z0-9]+$/,
  "a valid HTTP header must consist of alphanumeric characters or '-' (e.g. 'X-Header-Name', regex used for validation is '[-A-Za-z0-9]+')",
])

export function validateContainers(spec: Field, volumes: Volumes): void {
  spec.get('containers').required()
  const all = containersIn(spec)
  for (const container of all) validateContainer(container, spec, volumes)
  uniqueBy(all, 'name')
  validateHostPorts(spec.items('containers'), spec.get('hostNetwork').value === true)
  for (const container of spec.items('initContainers')) validateInit(container)
  const targets = new Set(spec.items('containers', 'initContainers').map((container) => container.get('name').text))
  for (const container of spec.items('ephemeralContainers')) validateEphemeral(container, targets)
}

function validateContainer(container: Field, spec: Field, volumes: Volumes): void {
  container.get('name').required()?.is(dnsLabel)
  container.get('image').required()
  container.get('terminationMessagePolicy').oneOf('File', 'FallbackToLogsOnError')
  validatePorts(container.items('ports'))
  validateEnvironment(container, volumes.all)
  validateMounts(container, volumes.valid)
  container.get('imagePullPolicy').oneOf('Always', 'IfNotPresent', 'Never')
  container.get('restartPolicy').oneOf('Always', 'Never', 'OnFailure')
  validateRestartRules(container.onWrite)
  validateResources(container.get('resources'))
  validateResizePolicy(container, spec)
  container.get('securityContext').ifSet(validateContainerSecurity)
  const grace = spec.get('terminationGracePeriodSeconds').number
  for (const hook of container.present('lifecycle.postStart', 'lifecycle.preStop')) {
    validateHandler(hook)
    hook
      .get('sleep')
      .with(hook.get('sleep.seconds').value)
      .between(0, grace, `must be non-negative and less than terminationGracePeriodSeconds (${grace})`)
  }
  validateProbes(container)
}

function validateInit(container: Field): void {
  validateHostPorts([container], false)
  if (container.get('restartPolicy').text === 'Always') return
  for (const field of container.present('lifecycle', ...PROBES))
    field.forbidden('may not be set for init containers without restartPolicy=Always')
  for (const policy of container.items('resizePolicy').map((one) => one.get('restartPolicy')))
    if (policy.text === 'RestartContainer')
      policy.onWrite.invalid("must not be set to 'RestartContainer' for non-sidecar initContainers")
}

function validateEphemeral(container: Field, targets: ReadonlySet<string>): void {
  const target = container.get('targetContainerName')
  if (target.isSet && !targets.has(target.text)) target.notFound()
  const resources = container.get('resources').keys().length > 0 ? ['resources'] : []
  for (const field of container.present('ports', ...resources, 'resizePolicy', ...PROBES, 'lifecycle'))
    field.forbidden('cannot be set for an Ephemeral Container')
}

function validatePorts(ports: readonly Field[]): void {
  for (const port of ports) {
    port.get('name').is(portName)
    const number = port.get('containerPort')
    if (number.value === 0) number.missing()
    else validatePort(number)
    validatePort(port.get('hostPort'))
    port.get('protocol').oneOf(...PROTOCOLS)
  }
  uniqueBy(ports, 'name')
}

/**
 * Checks that containers which run at the same time use distinct host ports, and that on the host network each host
 * port equals its container port.
 */
function validateHostPorts(containers: readonly Field[], onHostNetwork: boolean): void {
  const ports = containers
    .flatMap((container) => container.items('ports'))
    .filter((port) => port.get('hostPort').number > 0)
  const keyOf = (port: Field) => ['protocol', 'hostIP', 'hostPort'].map((name) => port.get(name).value).join('/')
  unique(ports.map((port) => port.get('hostPort').with(keyOf(port))))
  for (const port of onHostNetwork ? ports : []) {
    const host = port.get('hostPort')
    if (host.value !== port.get('containerPort').value)
      host.invalid('must match `containerPort` when `hostNetwork` is true')
  }
}

function validateResizePolicy(container: Field, spec: Field): void {
  const list = container.get('resizePolicy')
  const policies = container.items('resizePolicy')
  unique(policies.map((policy) => policy.with(policy.get('resourceName').value)))
  for (const policy of policies) {
    list.with(policy.get('resourceName').value).required()?.oneOf('cpu', 'memory')
    list.with(policy.get('restartPolicy').value).required()?.oneOf('NotRequired', 'RestartContainer')
    if (spec.get('restartPolicy').text === 'Never' && policy.get('restartPolicy').text === 'RestartContainer')
      list.with('RestartContainer').invalid("must be 'NotRequired' when pod `restartPolicy` is 'Never'")
  }
}

function validateProbes(container: Field): void {
  for (const probe of container.present(...PROBES)) {
    validateHandler(probe)
    probe.notNegative('initialDelaySeconds', 'timeoutSeconds', 'periodSeconds', 'successThreshold', 'failureThreshold')
    probe.get('terminationGracePeriodSeconds').atLeast(1, 'must be greater than 0')
  }
  for (const probe of container.present('livenessProbe', 'startupProbe'))
    probe.get('successThreshold').between(1, 1, 'must be 1')
  container
    .get('readinessProbe.terminationGracePeriodSeconds')
    .ifSet((grace) => grace.invalid('must not be set for readinessProbes'))
}

function validateHandler(handler: Field): void {
  exactlyOne(handler, ['exec', 'httpGet', 'tcpSocket', 'grpc', 'sleep'], 'handler')
  handler.get('exec').ifSet((exec) => exec.get('command').required())
  handler.present('httpGet.port', 'tcpSocket.port', 'grpc.port').forEach(validatePort)
  handler.get('httpGet.scheme').oneOf('HTTP', 'HTTPS')
  for (const header of handler.items('httpGet.httpHeaders'))
    handler.get('httpGet.httpHeaders').with(header.get('name').text).is(headerName)
}

function validateRestartRules(container: Field): void {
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
