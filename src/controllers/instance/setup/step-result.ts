/** The result of one setup step in a member. */
import { KubeError } from '../../../kube/errors.ts'

export type StepResult =
  | { readonly state: 'done' }
  /** The step must be tried again later, because something does not exist yet or did not answer. */
  | { readonly state: 'waiting'; readonly message: string }
  /** The step has failed, and trying again cannot help. */
  | { readonly state: 'failed'; readonly message: string }

export type UnfinishedStep = Exclude<StepResult, { state: 'done' }>

export const DONE: StepResult = { state: 'done' }

export function waiting(message: string): UnfinishedStep {
  return { state: 'waiting', message }
}

export function failed(message: string): UnfinishedStep {
  return { state: 'failed', message }
}

/** Runs a step. If a request to an API server fails with a KubeError, the result is `waiting`, so the step is retried later. */
export async function runStep(what: string, step: () => Promise<StepResult>): Promise<StepResult> {
  try {
    return await step()
  } catch (error) {
    if (error instanceof KubeError) return waiting(`${what}: ${error.message}`)
    throw error
  }
}
