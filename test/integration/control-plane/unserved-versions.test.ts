import { expect, onTestFinished, test } from 'vitest'
import { startBare } from '../../conformance/outcomes.ts'
import { Transport } from '../../conformance/transport.ts'
import { eventually } from '../../support/run.ts'

test('a manager still counts when its version is no longer served', async () => {
  const server = await startBare()
  const transport = new Transport(server.endpoint)
  onTestFinished(() => {
    transport.close()
    return server.stop()
  })
  const apply = (path: string, body: object) => {
    const headers = { 'content-type': 'application/apply-patch+yaml' }
    return transport.send({ method: 'PATCH', path: `${path}?fieldManager=one`, headers, body: JSON.stringify(body) })
  }
  const version = (name: string, served: boolean, properties: object) => ({
    name,
    served,
    storage: name === 'v1',
    schema: { openAPIV3Schema: { type: 'object', properties } },
  })
  const text = { type: 'string' }
  const define = async (served: boolean) => {
    const versions = [version('v1', true, { a: text, b: text }), version('v1beta1', served, { a: text })]
    await apply('/apis/apiextensions.k8s.io/v1/customresourcedefinitions/things.example.com', {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'things.example.com' },
      spec: { group: 'example.com', scope: 'Cluster', names: { plural: 'things', kind: 'Thing' }, versions },
    })
    await eventually('the CRD takes effect', 10_000, async () => {
      const { status } = await transport.send({ method: 'GET', path: '/apis/example.com/v1beta1/things' })
      return (status === 200) === served
    })
  }
  const write = (name: string, fields: object) => {
    const apiVersion = `example.com/${name}`
    return apply(`/apis/${apiVersion}/things/t`, { apiVersion, kind: 'Thing', metadata: { name: 't' }, ...fields })
  }
  await define(true)
  expect((await write('v1beta1', { a: 'a' })).status).toBe(201)
  await define(false)
  expect(await write('v1', { a: 'a', b: 'b' })).toMatchObject({
    status: 500,
    text: expect.stringContaining('.b: field not declared in schema'),
  })
  expect((await write('v1', { a: 'other' })).status).toBe(200)
})
