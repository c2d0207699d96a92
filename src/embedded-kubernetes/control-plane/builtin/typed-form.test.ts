import { expect, it } from 'vitest'
import type { JsonObject } from '../schema/json.ts'
import { toTypedForm } from './typed-form.ts'

const CRD = 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceDefinition'

it.each<[rule: string, type: string, fields: JsonObject, kept: JsonObject]>([
  ['null is absent', 'core.v1.ConfigMap', { data: null }, {}],
  ['an empty map is absent', 'core.v1.ConfigMap', { data: {} }, {}],
  [
    'an entry of a map stays, null as the zero value',
    'core.v1.ConfigMap',
    { data: { a: '', b: null } },
    { data: { a: '', b: '' } },
  ],
  ['an empty list is absent', 'core.v1.Service', { spec: { ports: [] } }, { spec: {} }],
  ['an empty structure is there', 'core.v1.PodSpec', { volumes: [{ emptyDir: {} }] }, { volumes: [{ emptyDir: {} }] }],
  [
    'in items of lists too',
    'core.v1.PodSpec',
    { containers: [{ args: [], env: [{ name: 'x' }] }] },
    { containers: [{ env: [{ name: 'x' }] }] },
  ],
  ['a list that is always written stays', 'rbac.v1.Role', { rules: [] }, { rules: [] }],
  ['a zero value is absent', 'core.v1.PodSpec', { hostNetwork: false, nodeName: '' }, {}],
  ['a zero value of a pointer stays', 'apps.v1.DeploymentSpec', { replicas: 0, paused: false }, { replicas: 0 }],
  [
    'a zero value that is always written stays',
    'core.v1.ContainerPort',
    { containerPort: 0, hostPort: 0 },
    { containerPort: 0 },
  ],
  [
    'zero values below structures that stand in their parent',
    'core.v1.Probe',
    { httpGet: { host: '', port: 0 }, periodSeconds: 0 },
    { httpGet: { port: 0 } },
  ],
  ['a zero value of another type is left for validation', 'core.v1.PodSpec', { hostNetwork: '' }, { hostNetwork: '' }],
  ['an unknown field is left for its finding', 'core.v1.PodSpec', { hostnetwork: null }, { hostnetwork: null }],
  ['a null item is the zero value', 'core.v1.Container', { args: [null], ports: [null] }, { args: [''], ports: [{}] }],
  ['a null quantity is zero', 'core.v1.ResourceRequirements', { limits: { cpu: null } }, { limits: { cpu: '0' } }],
  [
    'bytes lose their line ends',
    'core.v1.Secret',
    { data: { a: 'Y\nQ=\r\n=', b: '' } },
    { data: { a: 'YQ==', b: '' } },
  ],
  ['what is no base64 is left for validation', 'core.v1.Secret', { data: { a: 'YQ' } }, { data: { a: 'YQ' } }],
  [
    'free-form JSON stays as it is',
    'apps.v1.ControllerRevision',
    { data: { a: null, b: [] }, revision: 0 },
    { data: { a: null, b: [] }, revision: 0 },
  ],
])('%s', (_rule, type, fields, kept) => {
  toTypedForm(`io.k8s.api.${type}`, fields)
  expect(fields).toEqual(kept)
})

it('descends into nested schemas, but not into their defaults', () => {
  const typed = (schema: JsonObject): JsonObject => {
    const crd = { spec: { versions: [{ name: 'v1', schema: { openAPIV3Schema: schema } }] } }
    toTypedForm(CRD, crd)
    return crd.spec.versions[0]?.schema.openAPIV3Schema ?? {}
  }
  expect(
    typed({
      properties: { a: { default: '', description: '' }, b: { default: {}, nullable: false } },
      items: { title: '' },
      additionalProperties: false,
    }),
  ).toEqual({ properties: { a: { default: '' }, b: { default: {} } }, items: {}, additionalProperties: false })
})
