/**
 * The GitHub Action, and the program of the GitLab template. It runs three times, and the runs share a private folder:
 *   lease  requests a cluster, waits for it, exports it and starts `keep`
 *   keep   holds the lease in the background for as long as that folder and the job exist
 *   post   gives the verdict on the cluster and releases it, however the job has ended
 * On GitHub, a post step comes too late for an upload, so `report` is an action of its own.
 */
import { guardStandardStreams } from '../src/cli/terminal/standard-streams.ts'
import { KobeError } from '../src/client/errors.ts'
import { processEnv } from '../src/config.ts'
import { githubRunner, jobFolders } from './github.ts'
import { gitlabRunner } from './gitlab.ts'
import { explain } from './runner.ts'
import { keep, lease, post, report } from './steps.ts'

guardStandardStreams()
const [command, folder] = process.argv.slice(2)
const runner = processEnv()['GITHUB_ACTIONS'] === 'true' ? githubRunner(processEnv()) : gitlabRunner(processEnv())
const cancelled = new AbortController()

try {
  const started = folder ?? runner.savedFolder
  if (command === 'keep' && started !== undefined) await keep(runner, started)
  else if ('INPUT_REPORT-DIR' in processEnv() && started === undefined)
    for (const each of jobFolders(processEnv())) await report(runner, each, runner.input('report-dir') ?? 'kobe-report')
  else if (command !== 'lease' && started !== undefined) await post(runner, started)
  else {
    for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => cancelled.abort())
    await lease(runner, folder, cancelled.signal)
  }
} catch (error) {
  if (!(error instanceof KobeError || cancelled.signal.aborted)) throw error
  runner.report('error', error instanceof KobeError ? explain(error) : 'the job was cancelled')
  process.exitCode = 1
}
