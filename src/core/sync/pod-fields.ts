/**
 * Lists the fields of a guest's pod that may be copied to the host. What the `baseline` Pod Security level forbids is
 * refused or, like `hostPort`, dropped.
 */

import { DEFAULT_CAPABILITIES, isDefaultCapability, SAFE_SYSCTLS } from '../../base/pod-baseline.ts'
import { type AllowList, type Judge, keep, keepIf, refuse, skip } from './allow-list.ts'

const NODE_ACCESS = 'it gives access to the node'

const oneOf = (...values: readonly unknown[]): Judge => keepIf((value) => values.includes(value), NODE_ACCESS)

const PROFILE = { type: oneOf('RuntimeDefault', 'Localhost'), ...keep('localhostProfile') }

const SECURITY: AllowList = {
  ...keep('runAsUser runAsGroup runAsNonRoot'),
  seccompProfile: PROFILE,
  appArmorProfile: PROFILE,
  seLinuxOptions: {
    ...keep('level'),
    type: oneOf('', 'container_t', 'container_init_t', 'container_kvm_t', 'container_engine_t'),
    '*': refuse(NODE_ACCESS),
  },
  windowsOptions: { ...keep('runAsUserName'), '*': refuse(NODE_ACCESS) },
}

const FROM_THE_NODE = refuse('the node would send the request')
const HANDLER: AllowList = {
  exec: keep('command'),
  httpGet: { ...keep('path port scheme'), httpHeaders: keep('name value'), host: FROM_THE_NODE },
  tcpSocket: { ...keep('port'), host: FROM_THE_NODE },
  grpc: keep('port service'),
  sleep: keep('seconds'),
}
const PROBE = {
  ...HANDLER,
  ...keep('initialDelaySeconds timeoutSeconds periodSeconds successThreshold failureThreshold'),
  ...keep('terminationGracePeriodSeconds'),
}

const UNSUPPORTED = refuse('this kind of source is not supported')
const NO_DEVICE_CLAIMS = refuse('dynamic resource allocation is not supported')
const RESOURCES = { ...keep('requests limits'), claims: NO_DEVICE_CLAIMS }
const FIELD_REFS = { fieldRef: keep('apiVersion fieldPath'), resourceFieldRef: keep('containerName resource divisor') }
const KEY_REF = keep('name key optional')

export const CONTAINER_FIELDS: AllowList = {
  ...keep('name image imagePullPolicy command args workingDir stdin stdinOnce tty restartPolicy targetContainerName'),
  ...keep('terminationMessagePath terminationMessagePolicy'),
  ports: keep('name containerPort protocol'),
  env: {
    ...keep('name value'),
    valueFrom: { ...FIELD_REFS, configMapKeyRef: KEY_REF, secretKeyRef: KEY_REF, '*': UNSUPPORTED },
  },
  envFrom: { ...keep('prefix'), configMapRef: keep('name optional'), secretRef: keep('name optional') },
  resources: RESOURCES,
  resizePolicy: keep('resourceName restartPolicy'),
  restartPolicyRules: { ...keep('action'), exitCodes: keep('operator values') },
  volumeMounts: {
    ...keep('name mountPath readOnly recursiveReadOnly subPath subPathExpr'),
    mountPropagation: oneOf('None', 'HostToContainer'),
  },
  volumeDevices: keep('name devicePath'),
  livenessProbe: PROBE,
  readinessProbe: PROBE,
  startupProbe: PROBE,
  lifecycle: { postStart: HANDLER, preStop: HANDLER, ...keep('stopSignal') },
  securityContext: {
    ...SECURITY,
    ...keep('readOnlyRootFilesystem allowPrivilegeEscalation'),
    privileged: refuse(NODE_ACCESS),
    procMount: oneOf('Default'),
    capabilities: {
      ...keep('drop'),
      add: keepIf(
        (names) => Array.isArray(names) && names.every(isDefaultCapability),
        `only these may be added: ${DEFAULT_CAPABILITIES}`,
      ),
    },
  },
}

const FILES = { ...keep('name secretName optional defaultMode'), items: keep('key path mode') }
const DOWNWARD_API = { ...keep('defaultMode'), items: { ...keep('path mode'), ...FIELD_REFS } }

const VOLUME: AllowList = {
  ...keep('name'),
  emptyDir: keep('medium sizeLimit'),
  configMap: FILES,
  secret: FILES,
  downwardAPI: DOWNWARD_API,
  projected: {
    ...keep('defaultMode'),
    sources: {
      configMap: FILES,
      secret: FILES,
      downwardAPI: DOWNWARD_API,
      serviceAccountToken: keep('audience expirationSeconds path'),
      '*': UNSUPPORTED,
    },
  },
  persistentVolumeClaim: keep('claimName readOnly'),
  // The template is not copied, because the guest's controller manager creates a claim from it, which is synced like any other.
  ephemeral: skip('volumeClaimTemplate'),
  image: keep('reference pullPolicy'),
  hostPath: refuse(NODE_ACCESS),
  '*': refuse('this type of volume is not supported; use a PersistentVolumeClaim'),
}

const REQUIREMENT = keep('key operator values')
const SELECTOR = { ...keep('matchLabels'), matchExpressions: REQUIREMENT }
const NODE_TERM = { matchExpressions: REQUIREMENT, matchFields: REQUIREMENT }
const POD_TERM = {
  ...keep('topologyKey namespaces'),
  labelSelector: SELECTOR,
  namespaceSelector: SELECTOR,
  // These keys are not copied, because the guest's API server has already merged them into the label selector.
  ...skip('matchLabelKeys mismatchLabelKeys'),
}
const POD_AFFINITY = {
  requiredDuringSchedulingIgnoredDuringExecution: POD_TERM,
  preferredDuringSchedulingIgnoredDuringExecution: { ...keep('weight'), podAffinityTerm: POD_TERM },
}

export const POD_FIELDS: AllowList = {
  ...keep('restartPolicy terminationGracePeriodSeconds activeDeadlineSeconds shareProcessNamespace hostUsers'),
  ...keep('nodeSelector hostname dnsPolicy'),
  ...skip('serviceAccount serviceAccountName automountServiceAccountToken enableServiceLinks nodeName tolerations'),
  ...skip('schedulingGates readinessGates ephemeralContainers subdomain'),
  ...skip('priorityClassName priority preemptionPolicy runtimeClassName overhead'),
  schedulerName: (name) => (name === 'default-scheduler' ? 'skip' : 'drop'),
  hostNetwork: refuse(NODE_ACCESS),
  hostPID: refuse(NODE_ACCESS),
  hostIPC: refuse(NODE_ACCESS),
  resourceClaims: NO_DEVICE_CLAIMS,
  containers: CONTAINER_FIELDS,
  initContainers: CONTAINER_FIELDS,
  volumes: VOLUME,
  resources: RESOURCES,
  os: keep('name'),
  imagePullSecrets: keep('name'),
  hostAliases: keep('ip hostnames'),
  dnsConfig: { ...keep('nameservers searches'), options: keep('name value') },
  securityContext: {
    ...SECURITY,
    ...keep('fsGroup fsGroupChangePolicy supplementalGroups supplementalGroupsPolicy seLinuxChangePolicy'),
    sysctls: { name: oneOf(...SAFE_SYSCTLS.keys()), ...keep('value') },
  },
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: NODE_TERM },
      preferredDuringSchedulingIgnoredDuringExecution: { ...keep('weight'), preference: NODE_TERM },
    },
    podAffinity: POD_AFFINITY,
    podAntiAffinity: POD_AFFINITY,
  },
  topologySpreadConstraints: {
    ...keep('maxSkew topologyKey whenUnsatisfiable minDomains nodeAffinityPolicy nodeTaintsPolicy matchLabelKeys'),
    labelSelector: SELECTOR,
  },
}
