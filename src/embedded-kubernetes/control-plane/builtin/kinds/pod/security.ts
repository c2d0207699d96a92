/** Validates a pod's security contexts, its host namespaces, and the settings that depend on its operating system. */

import { type Field, type Syntax, uniqueBy } from '../../validation/field.ts'
import { matching, relativePath, subdomain } from '../../validation/syntax.ts'

export const containersIn = (spec: Field): Field[] => spec.items('containers', 'initContainers', 'ephemeralContainers')

const LINUX_ONLY = [
  'allowPrivilegeEscalation',
  'appArmorProfile',
  'capabilities',
  'fsGroup',
  'fsGroupChangePolicy',
  'privileged',
  'procMount',
  'readOnlyRootFilesystem',
  'runAsGroup',
  'runAsUser',
  'seLinuxChangePolicy',
  'seLinuxOptions',
  'seccompProfile',
  'supplementalGroups',
  'supplementalGroupsPolicy',
  'sysctls',
]
const IPC_SYSCTL = /^(kernel[./](sem|msg(max|mnb|mni)?|shm(all|max|mni|_rmid_forced)?)$|fs[./]mqueue[./])/

const MAX_ID = 2_147_483_647
const CONTEXT_FIELDS = [
  'Capabilities',
  'Privileged',
  'SELinuxOptions',
  'WindowsOptions',
  'RunAsUser',
  'RunAsGroup',
  'RunAsNonRoot',
  'ReadOnlyRootFilesystem',
  'AllowPrivilegeEscalation',
  'ProcMount',
  'SeccompProfile',
  'AppArmorProfile',
]
const SYSCTL = '^([a-z0-9]([-_a-z0-9]*[a-z0-9])?[\\./])*[a-z0-9]([-_a-z0-9]*[a-z0-9])?$'
const sysctlName: Syntax = (name) =>
  name.length <= 253 && new RegExp(SYSCTL).test(name)
    ? []
    : [`must have at most 253 characters and match regex ${SYSCTL}`]

export function validatePodSecurity(spec: Field): void {
  const context = spec.get('securityContext')
  validateShared(context)
  for (const sysctl of context.items('sysctls')) validateSysctl(sysctl.get('name'), spec)
  uniqueBy(context.items('sysctls'), 'name')
  context.get('fsGroupChangePolicy').oneOf('Always', 'OnRootMismatch')
  context.get('seLinuxChangePolicy').oneOf('MountOption', 'Recursive')
  context.get('supplementalGroupsPolicy').oneOf('Merge', 'Strict')
  if (spec.get('shareProcessNamespace').value === true && spec.get('hostPID').value === true) {
    context.get('shareProcessNamespace').with(true).invalid('ShareProcessNamespace and HostPID cannot both be enabled')
  }
  const contexts = [spec, ...containersIn(spec)].flatMap((owner) => owner.onWrite.present('securityContext'))
  validateSystem(spec.onWrite, contexts)
  validateHostUsers(spec.onWrite, contexts)
  validateHostProcess(spec.onWrite)
}

function validateSysctl(name: Field, spec: Field): void {
  name.required()?.is(sysctlName)
  if (spec.get('hostNetwork').value === true && /^net[./]/.test(name.text))
    name.invalid("may not be specified when 'hostNetwork' is true")
  if (spec.get('hostIPC').isSet && IPC_SYSCTL.test(name.text))
    name.onWrite.invalid("may not be specified when 'hostIPC' is true")
}

export function validateContainerSecurity(context: Field): void {
  validateShared(context)
  context.get('procMount').oneOf('Default', 'Unmasked')
  if (context.get('allowPrivilegeEscalation').value !== false) return
  const conflict = 'cannot set `allowPrivilegeEscalation` to false and'
  const shown = context.asStruct(...CONTEXT_FIELDS)
  if (context.get('privileged').value === true) shown.invalid(`${conflict} \`privileged\` to true`)
  if (context.items('capabilities.add').some(({ text }) => text === 'CAP_SYS_ADMIN'))
    shown.invalid(`${conflict} \`capabilities.Add\` CAP_SYS_ADMIN`)
}

function validateShared(context: Field): void {
  for (const id of [...context.present('fsGroup', 'runAsUser', 'runAsGroup'), ...context.items('supplementalGroups')])
    id.between(0, MAX_ID)
  validateProfile(context, 'seccompProfile', 'seccomp')
  context.get('seccompProfile.localhostProfile').is(relativePath)
  validateProfile(context, 'appArmorProfile', 'AppArmor')
  context.onWrite.get('appArmorProfile.localhostProfile').ifSet(validateAppArmorFile)
  context.onWrite.get('windowsOptions').ifSet(validateWindowsOptions)
}

function validateProfile(context: Field, name: string, title: string): void {
  const profile = context.get(name)
  if (!profile.isSet) return
  const type = profile.get('type')
  const file = profile.get('localhostProfile')
  type.required(`type is required when ${name} is set`)?.oneOf('Localhost', 'RuntimeDefault', 'Unconfined')
  if (type.text === 'Localhost' && !file.isSet) file.missing(`must be set when ${title} type is Localhost`)
  if (type.text !== 'Localhost' && file.isSet) file.invalid(`can only be set when ${title} type is Localhost`)
}

function validateAppArmorFile(file: Field): void {
  if (file.text !== file.text.trim()) file.invalid('must not be padded with whitespace')
  file.required('must be set when AppArmor type is Localhost')?.atMostBytes(4095)
}

function validateSystem(spec: Field, contexts: readonly Field[]): void {
  const system = spec.get('os.name').text
  if (system === 'linux')
    for (const context of contexts)
      context.get('windowsOptions').forbidden('windows options cannot be set for a linux pod')
  if (system !== 'windows') return
  const shared = spec.present('hostUsers', 'hostPID', 'hostIPC', 'shareProcessNamespace')
  for (const field of [...shared, ...contexts.flatMap((context) => context.present(...LINUX_ONLY))])
    field.forbidden('cannot be set for a windows pod')
}

function validateHostUsers(spec: Field, contexts: readonly Field[]): void {
  if (spec.get('hostUsers').value !== false) {
    for (const mount of contexts.map((context) => context.get('procMount')))
      if (mount.text === 'Unmasked') mount.invalid('`hostUsers` must be false to use `Unmasked`')
    return
  }
  // kube-apiserver capitalizes `HostPID` and `HostIPC` in the paths of these errors.
  const shared = Object.entries({ hostNetwork: 'hostNetwork', hostPID: 'HostPID', hostIPC: 'HostIPC' }).map(
    ([name, reported]) => spec.get(reported).with(spec.get(name).value),
  )
  for (const field of [...shared, ...containersIn(spec).map((container) => container.get('volumeDevices'))])
    field.forbidden('when `hostUsers` is false')
}

function validateHostProcess(spec: Field): void {
  const path = 'securityContext.windowsOptions.hostProcess'
  const ofPod = spec.get(path)
  const settings = containersIn(spec).map((container) => container.get(path))
  for (const own of settings)
    if (ofPod.isSet && own.isSet && own.value !== ofPod.value)
      own.invalid(`pod hostProcess value must be identical if both are specified, was ${ofPod.value}`)
  const count = settings.filter((own) => own.value ?? ofPod.value).length
  if (count === 0) return
  if (count < settings.length)
    spec
      .with('')
      .invalid('If pod contains any hostProcess containers then all containers must be HostProcess containers')
  if (!spec.get('hostNetwork').isSet)
    spec.get('hostNetwork').with(false).invalid('hostNetwork must be true if pod contains any hostProcess containers')
}

const windowsUser = matching(
  [/./s, "runAsUserName's User cannot be empty"],
  [/^.{0,104}$/s, "runAsUserName's User length must not be longer than 104 characters"],
  [/^$|[^. ]/, "runAsUserName's User cannot contain only periods or spaces"],
  [/^[^"/:;|=,+*?<>@[\]]*$/, `runAsUserName's User cannot contain the following characters: "/\\:;|=,+*?<>@[]`],
)

function validateWindowsOptions(options: Field): void {
  options.get('gmsaCredentialSpecName').is(subdomain)
  for (const name of ['gmsaCredentialSpec', 'runAsUserName'])
    if (options.get(name).value === '') options.get(name).invalid(`${name} cannot be an empty string`)
  const account = options.get('runAsUserName')
  const parts = account.text.split('\\')
  if (parts.length > 2) account.invalid('runAsUserName cannot contain more than one backslash')
  else if (!account.isEmpty) account.is(() => windowsUser(parts.at(-1) ?? ''))
}
