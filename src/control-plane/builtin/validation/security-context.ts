/** Security contexts of pods and containers. */
import { type Field, type Syntax, uniqueBy } from './field.ts'
import { relativePath } from './syntax.ts'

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
  for (const sysctl of context.items('sysctls')) sysctl.get('name').required()?.is(sysctlName)
  for (const name of context.items('sysctls').map((sysctl) => sysctl.get('name')))
    if (spec.get('hostNetwork').value === true && /^net[./]/.test(name.text))
      name.invalid("may not be specified when 'hostNetwork' is true")
  uniqueBy(context.items('sysctls'), 'name')
  context.get('fsGroupChangePolicy').oneOf('Always', 'OnRootMismatch')
  context.get('seLinuxChangePolicy').oneOf('MountOption', 'Recursive')
  context.get('supplementalGroupsPolicy').oneOf('Merge', 'Strict')
  if (spec.get('shareProcessNamespace').value === true && spec.get('hostPID').value === true) {
    context.get('shareProcessNamespace').with(true).invalid('ShareProcessNamespace and HostPID cannot both be enabled')
  }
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
}

function validateProfile(context: Field, name: string, title: string): void {
  const profile = context.get(name)
  if (!profile.isSet) return
  const [type, file] = [profile.get('type'), profile.get('localhostProfile')]
  type.required(`type is required when ${name} is set`)?.oneOf('Localhost', 'RuntimeDefault', 'Unconfined')
  if (type.text === 'Localhost' && !file.isSet) file.missing(`must be set when ${title} type is Localhost`)
  if (type.text !== 'Localhost' && file.isSet) file.invalid(`can only be set when ${title} type is Localhost`)
}
