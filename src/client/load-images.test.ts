import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { expect, onTestFinished, test } from 'vitest'
import { CHANNEL } from '../api/exec-protocol.ts'
import { MACHINE_LABEL } from '../api/node-api.ts'
import { createPki } from '../pki/index.ts'
import { createApi } from './api.ts'
import { loadImages } from './load-images.ts'
import type { ApiTarget } from './transport.ts'

const [KNOWN, NEW] = ['docker.io/library/known:1', 'docker.io/library/new:1']

/** Serves a `ctr images` whose import names its images, and whose `failing` commands end with an error. */
async function startNode(images: Map<string, string>, failing: readonly string[]): Promise<ApiTarget> {
  const { WebSocketServer } = createRequire(import.meta.url)('ws')
  const { servingCert: cert, servingKey: key, caCert: ca } = await createPki({ hosts: ['127.0.0.1'] })
  const https = createServer({ cert, key })
  onTestFinished(() => {
    https.close()
  })
  const server = new WebSocketServer({ server: https })
  server.on('connection', (socket: typeof server, { url }: { url: string }) =>
    socket.on('message', ([channel]: Buffer) => {
      if (channel !== CHANNEL.close) return
      const [verb, ...args] = new URLSearchParams(url.split('?')[1]).getAll('command')
      const send = (to: number, text: string) => socket.send(Buffer.concat([Uint8Array.of(to), Buffer.from(text)]))
      if (verb === 'import') images.set(KNOWN, 'sha256:broken').set(NEW, 'sha256:broken')
      if (verb === 'remove') images.delete(args.at(-1)!)
      if (verb === 'tag') images.set(args.at(-1)!, images.get(args.at(-2)!)!)
      send(CHANNEL.stdout, [...images].map(([name, digest]) => `${name} type ${digest}\n`).join(''))
      send(
        CHANNEL.status,
        JSON.stringify(failing.includes(verb!) ? { message: `${verb} failed` } : { status: 'Success' }),
      )
      socket.close()
    }),
  )
  await once(https.listen(0, '127.0.0.1'), 'listening')
  return { endpoint: `https://127.0.0.1:${server.address().port}`, ca, source: 'test' }
}

async function loadInto(
  images: Map<string, string>,
  failing: readonly string[],
  labels: Record<string, string> = { [MACHINE_LABEL]: 'control' },
): Promise<string[]> {
  const dir = mkdtempSync(join(tmpdir(), 'kobe-load-'))
  onTestFinished(() => rmSync(dir, { recursive: true }))
  writeFileSync(join(dir, 'manifest.json'), JSON.stringify([{ RepoTags: ['known:1', 'new:1'] }]))
  const archive = Readable.from([execFileSync('tar', ['-C', dir, '-cf', '-', 'manifest.json'])])
  const cluster = await startNode(images, failing)
  const load = { api: createApi(cluster), cluster, nodes: [{ metadata: { name: 'm', labels } }], archive }
  return await loadImages({ ...load, signal: new AbortController().signal })
}

test('a failed import leaves no name on a broken image', async () => {
  const before = { [KNOWN]: 'sha256:good', 'sha256:config': 'sha256:good' }
  const images = new Map(Object.entries(before))
  await expect(loadInto(images, ['import'])).rejects.toMatchObject({ why: 'import failed' })
  expect(Object.fromEntries(images)).toEqual(before)
})

test('an import that cannot be undone names the images that may be broken', async () => {
  await expect(loadInto(new Map(), ['import', 'remove'])).rejects.toMatchObject({
    message: 'cannot load the archive on node m',
    why: 'import failed; known:1, new:1 may stay broken, because the import could not be undone: remove failed',
  })
})
