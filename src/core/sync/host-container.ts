/**
 * Translates a container's environment for the host pod. It adds the variables that the guest's kubelet would add, and
 * renames the ConfigMaps and Secrets that the container refers to.
 */
import type { ConfigMap, Secret, Service } from '../../api/builtin/core.ts'
import type { EnvVar } from '../../api/builtin/generated/types.ts'
import type { Container, Pod } from '../../api/builtin/pod.ts'
import { changingVariables, guestField, hostFieldRef } from './downward-api.ts'
import { hostName } from './names.ts'
import type { Pair, Surroundings } from './plan.ts'

export interface ContainerInput extends Surroundings {
  readonly guest: Pod
  /** The Services of the pod's namespace. */
  readonly services: readonly Service[]
  /** The ConfigMaps and Secrets that the pod refers to, by their names in the guest. */
  readonly configMaps: ReadonlyMap<string, Pair<ConfigMap>>
  readonly secrets: ReadonlyMap<string, Pair<Secret>>
}

/** Returns a copy of `holder` in which the ConfigMap or Secret reference in each of `fields` names the object's host copy. */
export function withHostNames<T extends object>(pod: Pod, holder: T, fields: readonly (keyof T)[]): T {
  const renamed = fields.flatMap((field) => {
    const reference = holder[field] as Record<string, string> | undefined
    if (reference === undefined) return []
    const key = 'secretName' in reference ? 'secretName' : 'name'
    return [[field, { ...reference, [key]: hostName(pod.metadata.namespace ?? '', reference[key] ?? '') }]]
  })
  return { ...holder, ...Object.fromEntries(renamed) }
}

/** Returns the host's version of a guest container. `container` must already have been filtered by the allow-list. */
export function hostContainer(container: Container, input: ContainerInput): Container {
  const { guest, settings } = input
  const { env = [], envFrom } = container
  // Service variables are added only under names that the container does not set. `env` overrides `envFrom`, so a
  // Service named redis would otherwise replace the REDIS_PORT from a ConfigMap.
  const taken = new Set([...env.map(({ name }) => name), ...namesFrom(container, input)])
  return {
    ...container,
    env: [...serviceVariables(input).filter(({ name }) => !taken.has(name)), ...env.map((one) => variable(guest, one))],
    ...(envFrom && { envFrom: envFrom.map((from) => withHostNames(guest, from, ['configMapRef', 'secretRef'])) }),
    ...(settings.policy.alwaysPullImages && { imagePullPolicy: 'Always' }),
  }
}

function namesFrom({ envFrom = [] }: Container, { configMaps, secrets }: ContainerInput): string[] {
  return envFrom.flatMap(({ prefix = '', configMapRef, secretRef }) => {
    const source = configMaps.get(configMapRef?.name ?? '') ?? secrets.get(secretRef?.name ?? '')
    return Object.keys(source?.guest?.data ?? {}).map((key) => prefix + key)
  })
}

function variable(pod: Pod, { valueFrom, ...plain }: EnvVar): EnvVar {
  if (valueFrom === undefined) return plain
  const path = valueFrom.fieldRef?.fieldPath
  if (path && changingVariables(pod).includes(path)) return { ...plain, valueFrom: { fieldRef: hostFieldRef(path) } }
  const value = path && guestField(pod, path)
  // Each `$` is escaped, because the kubelet expands $(NAME) in a literal value, which it would not have done in the field.
  if (value !== undefined) return { name: plain.name, value: value.replaceAll('$', () => '$$') }
  return { ...plain, valueFrom: withHostNames(pod, valueFrom, ['configMapKeyRef', 'secretKeyRef']) }
}

/**
 * Returns the variables that a kubelet sets for Services, such as REDIS_SERVICE_HOST. Those of the guest's API server
 * are always included, because they must override the ones that the host's kubelet adds for the host's API server.
 */
function serviceVariables({ guest, services, settings }: ContainerInput): EnvVar[] {
  const linked = guest.spec.enableServiceLinks === false ? [] : services
  const variables = new Map([
    ...linked.flatMap(({ metadata, spec = {} }) => variablesOf(metadata.name, spec)),
    ...variablesOf('kubernetes', { clusterIP: settings.apiIp, ports: [{ name: 'https', port: 443 }] }),
  ])
  return [...variables.keys()].sort().map((name) => ({ name, value: variables.get(name) ?? '' }))
}

const upper = (name: string): string => name.toUpperCase().replaceAll('-', '_')

function variablesOf(service: string, { clusterIP: ip, ports = [] }: Service['spec'] & {}): [string, string][] {
  if (!ip || ip === 'None') return []
  const links = ports.flatMap(({ name, port, protocol = 'TCP' }, index) => {
    const url = `${protocol.toLowerCase()}://${ip.includes(':') ? `[${ip}]` : ip}:${port}`
    const link = `PORT_${port}_${protocol}`
    return Object.entries({
      ...(index === 0 && { SERVICE_HOST: ip, SERVICE_PORT: port, PORT: url }),
      ...(name && { [`SERVICE_PORT_${upper(name)}`]: port }),
      [link]: url,
      [`${link}_PROTO`]: protocol.toLowerCase(),
      [`${link}_PORT`]: port,
      [`${link}_ADDR`]: ip,
    })
  })
  return links.map(([suffix, value]) => [`${upper(service)}_${suffix}`, String(value)])
}
