/** The variables that expressions of policies and match conditions may refer to. */
import { BOOL, type CelType, DYN, INT, listOf, mapOf, STRING, TIMESTAMP } from '../../cel/cel-type.ts'
import { AUTHORIZER, RESOURCE_CHECK } from '../../cel/functions/authorizer.ts'

export type Declarations = Readonly<Record<string, CelType>>

export function objectOf(name: string, fields: Declarations, ...texts: readonly string[]): CelType {
  const all = [...Object.entries(fields), ...texts.map((field) => [field, STRING] as const)]
  return { kind: 'object', name: `kubernetes.${name}`, fields: new Map(all) }
}

const TEXTS = listOf(STRING)
const LABELS = mapOf(STRING, STRING)
const KIND = objectOf('GroupVersionKind', {}, 'group', 'version', 'kind')
const RESOURCE = objectOf('GroupVersionResource', {}, 'group', 'version', 'resource')

const REQUEST = objectOf(
  'AdmissionRequest',
  {
    kind: KIND,
    resource: RESOURCE,
    requestKind: KIND,
    requestResource: RESOURCE,
    userInfo: objectOf('UserInfo', { groups: TEXTS, extra: mapOf(STRING, TEXTS) }, 'username', 'uid'),
    dryRun: BOOL,
    options: DYN,
  },
  ...['subResource', 'requestSubResource', 'name', 'namespace', 'operation'],
)

const CONDITION = objectOf(
  'NamespaceCondition',
  { lastTransitionTime: TIMESTAMP },
  'status',
  'type',
  'message',
  'reason',
)

const NAMESPACE = objectOf('Namespace', {
  metadata: objectOf(
    'NamespaceMetadata',
    {
      labels: LABELS,
      annotations: LABELS,
      creationTimestamp: TIMESTAMP,
      deletionTimestamp: TIMESTAMP,
      deletionGracePeriodSeconds: INT,
      generation: INT,
      finalizers: TEXTS,
    },
    // kube-apiserver declares `UID`, and not `uid`.
    ...['name', 'generateName', 'namespace', 'UID', 'resourceVersion'],
  ),
  spec: objectOf('NamespaceSpec', { finalizers: TEXTS }),
  status: objectOf('NamespaceStatus', { conditions: listOf(CONDITION) }, 'phase'),
})

export const OF_REQUEST: Declarations = { object: DYN, oldObject: DYN, request: REQUEST, namespaceObject: NAMESPACE }

export const OF_AUTHORIZER: Declarations = {
  authorizer: { kind: 'opaque', name: AUTHORIZER },
  'authorizer.requestResource': { kind: 'opaque', name: RESOURCE_CHECK },
}
