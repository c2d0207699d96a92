/** GitLab's runner: inputs are variables, and the template's shell reads the results from the file `variables`. */

import { join, resolve } from 'node:path'
import { shellQuoted } from '../src/base/shell-quoted.ts'
import { KobeError } from '../src/client/errors.ts'
import { writePrivate } from '../src/client/save-file.ts'
import type { Variables } from '../src/config.ts'
import { logLine, type Runner } from './runner.ts'

export function gitlabRunner(env: Variables): Runner {
  return {
    input: (name) => env[`KOBE_${name.toUpperCase().replaceAll('-', '_')}`]?.trim() || undefined,
    credentials() {
      const token = env['KOBE_ID_TOKEN']
      const fix = 'an AccessPolicy needs your GitLab as its issuer, the audience kobe, and a rule for this project'
      if (token) return { fix, authorize: async () => `Bearer ${token}`, lastToken: () => token }
      throw new KobeError('config', 'the job has no ID token', {
        fix: 'declare KOBE_ID_TOKEN under `id_tokens`, or set KOBE_TOKEN',
      })
    },
    hasIdToken: Boolean(env['KOBE_ID_TOKEN']),
    jobPid: Number(env['KOBE_JOB_PID']) || undefined,
    metadata: { run: env['CI_JOB_URL'] ?? '', job: env['CI_JOB_NAME'] ?? '', commit: env['CI_COMMIT_SHA'] ?? '' },
    reportDir: resolve(env['CI_PROJECT_DIR'] ?? '', env['KOBE_REPORT_DIR'] || 'kobe-report'),
    savedFolder: undefined,
    temporaryFolder: undefined,
    // The template names the folder itself.
    saveFolder: () => undefined,
    // A job cannot add to what GitLab masks.
    mask: () => undefined,
    publish(folder, { variables, path }) {
      const lines = Object.entries(variables).map(([name, value]) => `export ${name}=${shellQuoted(value)}\n`)
      if (path !== undefined) lines.push(`export PATH=${shellQuoted(path)}:"$PATH"\n`)
      writePrivate(join(folder, 'variables'), lines.join(''))
    },
    report: (level, text) => process.stderr.write(`${logLine(level === 'info' ? text : `${level}: ${text}`)}\n`),
  }
}
