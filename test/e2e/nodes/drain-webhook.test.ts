/** Evictions through a real kube-apiserver that calls a real admission webhook. */
import { expect, onTestFinished, test } from 'vitest'
import { PODS } from '../../../src/api/builtin/pod.ts'
import { endPod, tryEviction } from '../../../src/controllers/node-operation/drain/evict.ts'
import { refOfPod } from '../../../src/core/drain/pod.ts'
import { createPki } from '../../../src/embedded-kubernetes/control-plane/index.ts'
import { sendJson, startScriptedServer } from '../../support/fakes/scripted-server.ts'
import { REAL_HOST } from '../../support/harness/host-under-test.ts'
import { needs } from '../../support/needs.ts'
import { eventually } from '../../support/run.ts'

test.runIf(needs('kubernetes'))(
  'a webhook is told of dry runs, and its 403 Forbidden counts as a denial',
  async () => {
    const pki = await createPki({ hosts: ['127.0.0.1'] })
    const dryRuns: boolean[] = []
    await using webhook = await startScriptedServer(
      ({ body }, response) => {
        const { apiVersion, kind, request } = JSON.parse(body)
        dryRuns.push(request.dryRun)
        const status = { code: 403, reason: 'Forbidden', message: 'the pod is being moved' }
        sendJson(response, 200, { apiVersion, kind, response: { uid: request.uid, allowed: false, status } })
      },
      { cert: pki.servingCert, key: pki.servingKey },
    )
    const host = await REAL_HOST.start()
    onTestFinished(() => host.stop())
    const client = host.client()
    await client.raw('POST', '/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations', {
      metadata: { name: 'mover' },
      webhooks: [
        {
          name: 'mover.example.com',
          sideEffects: 'NoneOnDryRun',
          admissionReviewVersions: ['v1'],
          clientConfig: { url: webhook.url, caBundle: Buffer.from(pki.caCert).toString('base64') },
          rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: ['CREATE'], resources: ['pods/eviction'] }],
        },
      ],
    })
    await client.raw('POST', '/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'db' } })
    await client.raw('POST', '/api/v1/namespaces/default/pods', {
      metadata: { name: 'db' },
      spec: { serviceAccountName: 'db', containers: [{ name: 'db', image: 'db' }] },
    })
    const pod = refOfPod(await client.get(PODS, { namespace: 'default', name: 'db' }))

    await eventually(
      'the webhook is in effect',
      30_000,
      async () => (await tryEviction(client, pod)).answer === 'Denied',
    )
    expect(await endPod(client, { kind: 'Evict', pod })).toMatchObject({
      answer: 'Denied',
      message: expect.stringContaining('being moved'),
    })
    expect(dryRuns).toEqual([true, false])
  },
  180_000,
)
