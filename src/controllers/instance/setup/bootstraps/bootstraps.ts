/** Runs bootstraps strictly in order: first the files of one, then its job, then the next bootstrap. */

import { hash } from 'node:crypto'
import { applyManifest } from '../manifest/apply-manifest.ts'
import type { SetupContext } from '../setup-context.ts'
import type { BootstrapRequest } from '../setup-request.ts'
import { DONE, failed, runStep, type StepResult, type UnfinishedStep, waiting } from '../step-result.ts'
import { type BootstrapJobRun, bootstrapJobName } from './run-job.ts'
import { type Params, substitute, substituteJob, unknownPlaceholders } from './substitute.ts'

type BootstrapsResult =
  | { readonly state: 'done' }
  | (UnfinishedStep & {
      /** The name of the unfinished bootstrap. */
      readonly bootstrap: string
    })

/**
 * Applies the files of each bootstrap, up to and including the first bootstrap that has a job. This runs before the
 * readiness gates, which may wait for what the files install.
 */
export async function applyLeadingFiles(context: SetupContext): Promise<BootstrapsResult> {
  for (const bootstrap of context.request.bootstraps) {
    const result = await applyFiles(context, bootstrap)
    if (result.state !== 'done') return { ...result, bootstrap: bootstrap.name }
    if (bootstrap.config?.spec.job !== undefined) break
  }
  return { state: 'done' }
}

export async function runBootstraps(context: SetupContext): Promise<BootstrapsResult> {
  for (const bootstrap of context.request.bootstraps) {
    const result = await runBootstrap(context, bootstrap)
    if (result.state !== 'done') return { ...result, bootstrap: bootstrap.name }
  }
  return { state: 'done' }
}

async function runBootstrap(context: SetupContext, bootstrap: BootstrapRequest): Promise<StepResult> {
  const { done } = context.guest
  const key = `bootstrap/${bootstrap.name}/${hash('sha256', JSON.stringify([bootstrap.config?.spec, bootstrap.params]))}`
  if (done.has(key)) return DONE
  const applied = await applyFiles(context, bootstrap)
  if (applied.state !== 'done') return applied
  const result = await runJob(context, bootstrap)
  if (result.state !== 'done') return result
  done.add(key)
  context.log.info({ instance: context.request.name, bootstrap: bootstrap.name }, 'bootstrap done')
  return DONE
}

export const MANIFEST_FILE = /\.ya?ml$/

async function applyFiles(setup: SetupContext, bootstrap: BootstrapRequest): Promise<StepResult> {
  const { name, config, params, everyMember } = bootstrap
  const context = everyMember ? { ...setup, request: { ...setup.request, lossOf: undefined } } : setup
  if (config === undefined) return waiting(`bootstrap ${name}: waiting for its BootstrapConfig`)
  const files = Object.entries(config.spec.files)
  files.sort(([left], [right]) => (left < right ? -1 : 1))
  for (const [file, text] of files) {
    const owner = `bootstrap ${name}, file ${file}`
    if (!MANIFEST_FILE.test(file)) {
      context.warn(`${owner} is not applied, because its name does not end in .yaml or .yml`)
      continue
    }
    warnOfPlaceholders(context, owner, text, params)
    const result = await applyManifest(context, owner, substitute(text, params))
    if (result.state !== 'done') return result
  }
  return DONE
}

function warnOfPlaceholders({ warn }: SetupContext, owner: string, text: string, params: Params): void {
  for (const name of unknownPlaceholders(text, params))
    warn(`${owner}: {{${name}}} stays as it is, because the pool gives this bootstrap no parameter of that name`)
}

async function runJob(context: SetupContext, { name, config, params }: BootstrapRequest): Promise<StepResult> {
  const job = config?.spec.job
  if (job === undefined) return DONE
  const { runJob: start } = context
  if (start === undefined) return failed(noJobRunner(name))
  const texts = [job.image, ...job.command, ...job.args, ...Object.values(job.env)]
  for (const text of texts) warnOfPlaceholders(context, `bootstrap ${name}, job`, text, params)
  const { uid, namespace, name: instance } = context.request
  const run: BootstrapJobRun = {
    uid,
    namespace,
    instance,
    bootstrap: name,
    jobName: bootstrapJobName(instance, name),
    job: substituteJob(job, params),
  }
  return runStep(`bootstrap ${name}`, async () => {
    const result = await start(run)
    return result.state === 'done' ? DONE : { ...result, message: `bootstrap ${name}: ${result.message}` }
  })
}

/**
 * Returns why the bootstraps' jobs can never run with this backend or operator, or undefined if they can. This is
 * checked before anything is applied.
 */
export function unsupportedJob(
  bootstraps: readonly BootstrapRequest[],
  support: { readonly backend: boolean; readonly operator: boolean },
): string | undefined {
  const withJob = bootstraps.find(({ config }) => config?.spec.job !== undefined)
  if (withJob === undefined) return undefined
  if (!support.backend) {
    return `bootstrap ${withJob.name} has a job, and this backend runs no bootstrap jobs: leave spec.job out of it, or choose a backend with nodes`
  }
  return support.operator ? undefined : noJobRunner(withJob.name)
}

function noJobRunner(bootstrap: string): string {
  return `bootstrap ${bootstrap} has a job, and this operator has no host cluster to run it on: leave spec.job out of it`
}
