/** Host namespaces, and the settings that depend on a pod's operating system. */
import type { Field } from '../validation/field.ts'
import { matching, subdomain } from '../validation/syntax.ts'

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

export function checkPodSecurity(spec: Field): void {
  const contexts = [spec, ...containersIn(spec)].flatMap((owner) => owner.present('securityContext'))
  for (const context of contexts) {
    context.get('appArmorProfile.localhostProfile').ifSet(checkAppArmorFile)
    context.get('windowsOptions').ifSet(checkWindowsOptions)
  }
  checkSystem(spec, contexts)
  checkHostUsers(spec, contexts)
  checkHostProcess(spec)
  for (const name of spec.items('securityContext.sysctls').map((sysctl) => sysctl.get('name')))
    if (spec.get('hostIPC').isSet && IPC_SYSCTL.test(name.text))
      name.invalid("may not be specified when 'hostIPC' is true")
}

function checkAppArmorFile(file: Field): void {
  if (file.text !== file.text.trim()) file.invalid('must not be padded with whitespace')
  file.required('must be set when AppArmor type is Localhost')?.atMostBytes(4095)
}

function checkSystem(spec: Field, contexts: readonly Field[]): void {
  const system = spec.get('os.name').text
  if (system === 'linux')
    for (const context of contexts)
      context.get('windowsOptions').forbidden('windows options cannot be set for a linux pod')
  if (system !== 'windows') return
  const shared = spec.present('hostUsers', 'hostPID', 'hostIPC', 'shareProcessNamespace')
  for (const field of [...shared, ...contexts.flatMap((context) => context.present(...LINUX_ONLY))])
    field.forbidden('cannot be set for a windows pod')
}

function checkHostUsers(spec: Field, contexts: readonly Field[]): void {
  if (spec.get('hostUsers').value !== false) {
    for (const mount of contexts.map((context) => context.get('procMount')))
      if (mount.text === 'Unmasked') mount.invalid('`hostUsers` must be false to use `Unmasked`')
    return
  }
  // kube-apiserver reports two of these with a capital letter.
  const shared = Object.entries({ hostNetwork: 'hostNetwork', hostPID: 'HostPID', hostIPC: 'HostIPC' }).map(
    ([name, reported]) => spec.get(reported).with(spec.get(name).value),
  )
  for (const field of [...shared, ...containersIn(spec).map((container) => container.get('volumeDevices'))])
    field.forbidden('when `hostUsers` is false')
}

function checkHostProcess(spec: Field): void {
  const path = 'securityContext.windowsOptions.hostProcess'
  const [ofPod, settings] = [spec.get(path), containersIn(spec).map((container) => container.get(path))]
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

function checkWindowsOptions(options: Field): void {
  options.get('gmsaCredentialSpecName').is(subdomain)
  for (const name of ['gmsaCredentialSpec', 'runAsUserName'])
    if (options.get(name).value === '') options.get(name).invalid(`${name} cannot be an empty string`)
  const account = options.get('runAsUserName')
  const parts = account.text.split('\\')
  if (parts.length > 2) account.invalid('runAsUserName cannot contain more than one backslash')
  else if (!account.isEmpty) account.is(() => windowsUser(parts.at(-1) ?? ''))
}
