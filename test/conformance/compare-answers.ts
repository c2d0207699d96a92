/** Compares the surveys `rules`, `schemas` and `preconditions` with their recordings. */

import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Outcomes, recordOutcomes, startBare } from './outcomes.ts'
import { surveyRules } from './rules/survey.ts'
import { surveySchemas } from './schemas/survey.ts'
import { type Endpoint, Transport } from './transport.ts'
import { surveyPreconditions } from './updates/preconditions.ts'

const SURVEYS = { rules: surveyRules, schemas: surveySchemas, preconditions: surveyPreconditions }

export type SurveyName = keyof typeof SURVEYS

/** Requests with another outcome here, each with its topic in `docs/reference/control-plane-differences.md`. */
export const KNOWN_ANSWERS: readonly (readonly [request: RegExp, topic: string])[] = [
  [/Job j: long name$|a list as data$/, 'Errors'],
  [/growth before binding$/, 'No dump of the internal form'],
]

const recordingOf = (name: SurveyName): string => join(import.meta.dirname, 'recorded', `survey-${name}.json`)

async function survey(name: SurveyName, endpoint: Endpoint): Promise<Outcomes> {
  const transport = new Transport(endpoint)
  return await SURVEYS[name](transport).finally(() => transport.close())
}

/** `preconditions` is recorded from the release that `npm run assets` installs. */
export const recordAnswers = (name: SurveyName): Promise<void> =>
  recordOutcomes(recordingOf(name), (endpoint) => survey(name, endpoint), name !== 'preconditions')

/** A request that only one server accepts is never a known difference. */
export async function compareAnswers(name: SurveyName) {
  const { server, outcomes } = JSON.parse(readFileSync(recordingOf(name), 'utf8'))
  const bare = await startBare()
  const found = await survey(name, bare.endpoint).finally(bare.stop)
  const requests = Object.keys({ ...outcomes, ...found })
  const differences = requests.flatMap((request) => {
    const [real = 'not sent', ours = 'not sent']: (string | undefined)[] = [outcomes[request], found[request]]
    if (real === ours) return []
    const isOtherVerdict = real.startsWith('2') !== ours.startsWith('2')
    const topic = isOtherVerdict ? undefined : KNOWN_ANSWERS.find(([known]) => known.test(request))?.[1]
    return { request, real, ours, isOtherVerdict, topic }
  })
  return { gitVersion: String(server.gitVersion), total: requests.length, differences }
}
