/** The program of the GitHub Action. A runner installs nothing for an action, so the bundle is committed and imports only Node.js. */
import { join } from 'node:path'
import { type Plugin, rolldown } from 'rolldown'
import type { Generator } from './generated-files.ts'

const FOLDER = 'action/generated'

/** The action reads no event streams, and their parser would be the only code of another project in the bundle. */
const withoutEventStreams: Plugin = {
  name: 'without-event-streams',
  load: (id) =>
    id.endsWith('event-parser.ts')
      ? "export function createEventParser() { throw new Error('this bundle reads no event streams') }"
      : null,
}

export const actionBundle: Generator = {
  name: 'action-bundle',
  owns: [FOLDER],
  async run() {
    await using build = await rolldown({
      input: 'action/main.ts',
      cwd: join(import.meta.dirname, '..', '..'),
      platform: 'node',
      // GitHub's runners have no later Node.js for actions.
      transform: { target: 'node24' },
      external: (id, importer) => importer !== undefined && /^[@a-z]/.test(id),
      plugins: [withoutEventStreams],
      treeshake: { moduleSideEffects: false },
    })
    const { output } = await build.generate({ format: 'esm', codeSplitting: false, comments: false })
    const [{ code }] = output
    const packages = code.match(/(?<=\b(?:from |import\()")(?!node:)[^"]+/g)
    if (packages !== null) throw new Error(`the action must not import ${packages.join(', ')}`)
    return new Map([
      [`${FOLDER}/main.js`, `// Generated from action/main.ts by \`npm run generate\`. Do not edit.\n${code}`],
    ])
  },
}
