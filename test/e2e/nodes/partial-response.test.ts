/** A real Prometheus whose remote store is down answers as Thanos does then: with success, partial data and a warning. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { prometheusPath } from '../../../scripts/assets/prometheus.ts'
import { startScriptedServer } from '../../support/fakes/scripted-server.ts'
import { createHealthWorld } from '../../support/harness/health-world.ts'
import { freePorts } from '../../support/harness/real-pair.ts'
import { needs } from '../../support/needs.ts'
import { start } from '../../support/run.ts'

test.runIf(needs('prometheus'))('an error count from a partial response does not pass a health check', async () => {
  await using cleanup = new AsyncDisposableStack()
  const dir = cleanup.adopt(mkdtempSync(join(tmpdir(), 'kobe-prometheus-')), (it) => rmSync(it, { recursive: true }))
  const store = cleanup.use(await startScriptedServer((_, response) => response.writeHead(503).end()))
  writeFileSync(join(dir, 'prometheus.yml'), JSON.stringify({ remote_read: [{ url: store.url, read_recent: true }] }))
  const [port] = await freePorts()
  const server = start(prometheusPath(), [`--web.listen-address=127.0.0.1:${port}`], { cwd: dir })
  cleanup.defer(async () => {
    server.child.kill('SIGKILL')
    await server.exited
  })
  const url = `http://127.0.0.1:${port}`
  await expect.poll(async () => (await fetch(`${url}/-/ready`)).status, { timeout: 60_000 }).toBe(200)
  const check = (query: string) =>
    createHealthWorld().settled({
      name: 'errors',
      type: 'prometheus',
      prometheus: { url, query, is: 'Below', value: 1 },
    })

  expect(await check('vector(0)')).toMatchObject({ passes: 1 })
  expect(await check('sum(errors_total) or vector(0)')).toMatchObject({
    passes: 0,
    message: expect.stringMatching(/the result may be incomplete: .*503/),
  })
})
