/** The kinds that have only one or two such rules. */
import { RENAMED } from '../../registry/event-versions.ts'
import { finalizerProblems } from '../../registry/names.ts'
import { goStruct } from '../../schema/field-error.ts'
import { SYSTEM_PRIORITIES } from '../priority-classes.ts'
import { labels } from '../strategies/checks.ts'
import { type Field, unique } from '../validation/field.ts'
import { containerResource, validateAmount, validateAmounts } from '../validation/resources.ts'
import { validateToleration } from '../validation/scheduling.ts'
import { qualifiedName } from '../validation/syntax.ts'
import { checkOnePerFamily, textsAt } from './network.ts'
import { checkTemplate } from './pod.ts'

export function checkDeployment(deployment: Field): void {
  checkTemplate(deployment.get('spec.template'))
  const bounds = deployment.get('spec.strategy.rollingUpdate').present('maxUnavailable', 'maxSurge')
  if (bounds.filter(({ value }) => /^0+%?$/.test(String(value))).length === 2)
    bounds[0]?.invalid('may not be 0 when `maxSurge` is 0')
}

export function checkAutoscaler(autoscaler: Field): void {
  for (const tolerance of autoscaler.get('spec.behavior').present('scaleUp.tolerance', 'scaleDown.tolerance'))
    tolerance.notNegativeAmount()
}

export function checkEvent(event: Field): void {
  if (!event.get('eventTime').isSet) return
  const [reporter, message] = [event.get('reportingComponent'), event.get('message')]
  reporter.with(reporter.text).is(qualifiedName)
  if (Buffer.byteLength(message.text) > 1024) message.with('').invalid('can have at most 1024 characters')
}

/** Errors name the fields as the core group does. */
export function checkNewEvent(event: Field): void {
  for (const [core, name] of RENAMED.filter(([, one]) => one.startsWith('deprecated'))) {
    const field = event.get(name)
    if (field.keys().length > 0 || field.text !== '' || field.number > 0)
      event.get(core).with('').invalid('needs to be unset')
  }
}

export function checkNamespace(namespace: Field): void {
  for (const name of textsAt(namespace, 'spec.finalizers'))
    namespace
      .get('spec.finalizers')
      .with(name)
      .is((text) => [...qualifiedName(text), ...finalizerProblems(text)])
}

export function checkSecret(secret: Field): void {
  if (secret.get('type').text === 'kubernetes.io/ssh-auth')
    secret
      .get('data')
      .entry('ssh-privatekey')
      .ifSet((key) => key.required())
}

export function checkNode(node: Field): void {
  const seen = new Set<string>()
  for (const taint of node.get('metadata').with(node.get('spec').value).items('taints')) {
    const [Key, Value, Effect] = ['key', 'value', 'effect'].map((name) => taint.get(name).text)
    const shown = taint.with(goStruct({ Key, Value, Effect, TimeAdded: taint.get('timeAdded').value }))
    if (seen.has(`${Key}:${Effect}`)) shown.duplicate('taints must be unique by key and effect pair')
    seen.add(`${Key}:${Effect}`)
  }
  checkOnePerFamily(node.get('spec.podCIDRs'), textsAt(node, 'spec.podCIDRs'), 'CIDR for each IP family')
  checkNodeAmounts(node)
}

export function checkNodeStatus(node: Field): void {
  checkNodeAmounts(node)
  unique(node.items('status.addresses').map((address) => address.asStruct('Type', 'Address')))
}

function checkNodeAmounts(node: Field): void {
  for (const amounts of node.present('status.capacity', 'status.allocatable'))
    for (const name of amounts.keys()) validateAmount(amounts.child(name), name)
}

export function checkPriorityClass(priorityClass: Field): void {
  const name = priorityClass.get('metadata.name')
  if (name.text.startsWith('system-') && !Object.hasOwn(SYSTEM_PRIORITIES, name.text))
    name.refuse(
      `priority class names with 'system-' prefix are reserved for system use only. error: ${name.text} is not a known system priority class`,
    )
}

export function checkRuntimeClass(runtime: Field): void {
  validateAmounts(runtime.get('overhead.limits').with(runtime.get('overhead.podFixed').value), containerResource)
  runtime.get('scheduling.nodeSelector').check(labels)
  runtime.items('scheduling.tolerations').forEach(validateToleration)
}
