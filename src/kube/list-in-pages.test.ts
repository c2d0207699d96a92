import { gzipSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import {
  type ScriptedAnswer,
  sendJson,
  sendStatus,
  startScriptedServer,
} from '../../test/support/fakes/scripted-server.ts'
import { kubeconfigText } from '../../test/support/fixtures/kubeconfig.ts'
import { PODS } from '../api/builtin/pod.ts'
import { createKubeClient } from './client/kube-client.ts'
import { listInPages } from './list-in-pages.ts'

const page = (name: string, next?: string) => ({ metadata: { continue: next }, items: [{ metadata: { name } }] })

async function namesFrom(answer: ScriptedAnswer, options = {}) {
  await using server = await startScriptedServer(answer)
  const client = createKubeClient({ kubeconfig: kubeconfigText(server.url), ...options })
  onTestFinished(client.close)
  return await listInPages(client, PODS, ({ metadata }) => metadata.name)
}

function expiring(times: number): ScriptedAnswer {
  let expired = 0
  return ({ query }, response) => {
    if (!query.has('limit')) return sendStatus(response, 400, 'BadRequest')
    if (!query.has('continue')) return sendJson(response, 200, page(`first-${expired}`, 'token'))
    return expired++ < times ? sendStatus(response, 410, 'Expired') : sendJson(response, 200, page('last'))
  }
}

test('starts again in pages when a token has expired, and gives up if every token does', async () => {
  expect(await namesFrom(expiring(1))).toEqual(['first-1', 'last'])
  await expect(namesFrom(expiring(99))).rejects.toMatchObject({ code: 'Gone' })
})

test('asks for compression, and applies the size limit to the decompressed response', async () => {
  const name = 'a'.repeat(100_000)
  const compressing: ScriptedAnswer = ({ headers }, response) =>
    response
      .writeHead(200, { 'content-type': 'application/json', 'content-encoding': headers['accept-encoding'] ?? '' })
      .end(gzipSync(JSON.stringify(page(name))))
  expect(await namesFrom(compressing)).toEqual([name])
  await expect(namesFrom(compressing, { maxResponseBytes: 10_000 })).rejects.toMatchObject({ code: 'TooLarge' })
})

test('a page that stops arriving times out', async () => {
  const stalling: ScriptedAnswer = (_, response) => response.writeHead(200).write('{')
  await expect(namesFrom(stalling, { requestTimeoutMs: 100 })).rejects.toMatchObject({ code: 'Timeout' })
})
