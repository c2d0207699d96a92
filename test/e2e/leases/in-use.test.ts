/** Leases with `--idle-timeout`, as people work with them: a cluster that is used stays, one that nobody uses goes. */
import { describe, expect, type TestContext, test } from 'vitest'
import { createTestKobe } from '../../support/harness/kobe.ts'
import { needs } from '../../support/needs.ts'
import { eventually, KUBECTL, kubectl, type Running, start } from '../../support/run.ts'
import { say } from '../../support/say.ts'

const IDLE_SECONDS = 15

interface Lease {
  id: string
  kubeconfigPath: string
}

const seconds = (count: number) => new Promise((resolve) => setTimeout(resolve, count * 1000))

async function startKobe(onTestFinished: TestContext['onTestFinished']) {
  const kobe = createTestKobe()
  onTestFinished(() => kobe.dispose())
  const running = await kobe.up()
  const lease = () => kobe.json<Lease>('lease', 'ci-small', '--idle-timeout', `${IDLE_SECONDS}s`)
  const namespaces = (of: Lease) => kubectl(of.kubeconfigPath, ['get', 'namespaces', '-o', 'name'], { env: kobe.env })
  const why = (of: Lease) => kobe.cliOk('explain', 'lease', of.id, '-o', 'wide')
  const untilIdle = (of: Lease) =>
    eventually(`${of.id} ends for want of use`, IDLE_SECONDS * 2_000 + 15_000, async () =>
      (await why(of)).includes('IdleTimeout: neither used nor kept alive'),
    )

  /** Runs kubectl again and again until the answer is called, which tells how often, and when last. Any failure is thrown there. */
  function working(of: Lease, pauseSeconds: number): () => Promise<{ count: number; last: number }> {
    let over = false
    const work = (async () => {
      const done = { count: 0, last: 0 }
      while (!over) {
        done.last = performance.now()
        expect(await namespaces(of)).toContain('namespace/default')
        done.count += 1
        await seconds(pauseSeconds)
      }
      return done
    })()
    work.catch(() => undefined)
    return async () => {
      over = true
      return await work
    }
  }

  function watching(of: Lease): Running {
    return start(KUBECTL, ['--kubeconfig', of.kubeconfigPath, 'get', 'configmaps', '-n', 'default', '--watch'], {
      env: kobe.env,
    })
  }

  return { kobe, running, lease, namespaces, untilIdle, working, watching }
}

// Both tests mostly let time pass, so they do that together.
describe.runIf(needs('kubectl')).concurrent('a lease with an idle timeout', () => {
  test('lives while kubectl is run, and while a watch is open; without use it ends', async ({ onTestFinished }) => {
    const { kobe, lease, namespaces, untilIdle, working, watching } = await startKobe(onTestFinished)
    const used = await lease()
    const stop = working(used, 3)
    const watched = await lease()
    const watch = watching(watched)
    // It is younger than the two, so when it goes they have lived for longer than their idle timeout.
    const unused = await lease()
    expect(await kobe.cliOk('list')).toMatch(new RegExp(`${unused.id} .*, ${IDLE_SECONDS}s unused`))
    await untilIdle(unused)
    // Once more, so that both have needed several renewals.
    await untilIdle(await lease())
    say(
      `${unused.id} went; kubectl was run ${(await stop()).count} times on ${used.id}, the watch of ${watched.id} is open`,
    )
    expect(watch.child.exitCode).toBeNull()
    for (const one of [used, watched]) expect(await namespaces(one)).toContain('namespace/default')
    watch.child.kill()
    await watch.exited
  })

  test('outlives an operator that is killed and away for longer, and ends when its work is done', async ({
    onTestFinished,
  }) => {
    const { kobe, running, lease, namespaces, untilIdle, working } = await startKobe(onTestFinished)
    const used = await lease()
    await namespaces(used)
    running.child.kill('SIGKILL')
    await running.exited
    await seconds(IDLE_SECONDS + 2)
    await kobe.up()
    const stop = working(used, 3)
    await untilIdle(await lease())
    const { count, last } = await stop()
    await untilIdle(used)
    const after = Math.round((performance.now() - last) / 1000)
    say(`kubectl was run ${count} times after the new start; the lease ended ${after} s after the last time`)
    // Moments are stored in whole seconds.
    expect(after).toBeGreaterThanOrEqual(IDLE_SECONDS - 1)
  })
})
