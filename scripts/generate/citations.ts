/** Finds citations that no longer hold: of tests, of npm commands, and of the source text that a planted defect replaces. */
import { existsSync, globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { DEFECTS } from '../../test/explore/mutants/defects.ts'
import { NODE_DEFECTS } from '../../test/explore/mutants/node-defects.ts'
import { ROTATION_DEFECTS } from '../../test/explore/mutants/rotation-defects.ts'
import { RULES } from '../../test/support/cloudstack-rules.ts'
import { ROTATOR_RULES } from '../../test/support/rotator-rules.ts'
import { filesOf, isInSuite, ROOT, SUITE_TIERS } from '../tests/tiers.ts'

const KNOWN_FAILURES = 'test/known-failures.md'

const read = (path: string): string => (existsSync(join(ROOT, path)) ? readFileSync(join(ROOT, path), 'utf8') : '')

function knownFailures(): string[] {
  const cited = read(KNOWN_FAILURES)
    .split('\n')
    .flatMap((line) => /^\| .* \| .* \| (`.*) \|$/.exec(line)?.[1]?.split('<br>') ?? [])
  if (cited.length <= 50) return [`${KNOWN_FAILURES}: only ${cited.length} tests were found in its tables`]
  return cited.flatMap((text) => {
    const [, path, title = ''] = /^`([^`]+)`: (.+)$/.exec(text) ?? []
    return path !== undefined && read(path).includes(title) ? [] : [`${KNOWN_FAILURES}: there is no test ${text}`]
  })
}

/** A test covers a rule if its title begins with the number: `C14: ...`, or `C4, C5: ...`. */
function numberedRules(): string[] {
  const rules = [...RULES.map(({ number, says, home }) => [number, says, home.test] as const), ...ROTATOR_RULES]
  const upTo = (letter: string, count: number) => Array.from({ length: count }, (_, index) => `${letter}${index + 1}`)
  const all = [upTo('C', 30), upTo('P', 7), upTo('D', 13), upTo('L', 16), upTo('R', 7)].flat()
  if (rules.map(([number]) => number).join() !== all.join()) return ['a numbered rule is missing or listed twice']
  return rules
    .filter(([number, , file]) => !new RegExp(`['"\`]([A-Z]\\d+, )*${number}[:,] `).test(read(file)))
    .map(([number, says, file]) => `${file}: no test title begins with ${number} (${says})`)
}

function plantedDefects(): string[] {
  return [...DEFECTS, ...NODE_DEFECTS, ...ROTATION_DEFECTS]
    .filter(({ file, find }) => read(file).split(find).length !== 2)
    .map(({ file, name }) => `${file}: the text of the planted defect "${name}" does not occur exactly once`)
}

function npmCommands(): string[] {
  const { scripts } = JSON.parse(read('package.json'))
  const suites = SUITE_TIERS.flatMap(filesOf)
  const works = ([, script = '', suite]: RegExpExecArray) =>
    script in scripts && (script !== 'e2e' || suite === undefined || suites.some((file) => isInSuite(file, suite)))
  return globSync(['*.md', 'docs/**/*.md'], { cwd: ROOT }).flatMap((page) =>
    [...read(page).matchAll(/npm (?:run |(?=start|test))([a-z\d:]+)(?: -- ([a-z][\w/-]*))?/g)]
      .filter((command) => !works(command))
      .map(([command]) => `${page}: \`${command}\` names no script or suite`),
  )
}

function releaseTests(): string[] {
  return filesOf('release')
    .filter(
      (file) => !read('CONTRIBUTING.md').includes(`| \`${file.slice('test/release/'.length, -'.test.ts'.length)}\` |`),
    )
    .map((file) => `CONTRIBUTING.md: add ${file} to the table of release tests, with its reason and time`)
}

export const brokenCitations = (): string[] =>
  [knownFailures, numberedRules, plantedDefects, npmCommands, releaseTests].flatMap((find) => find())
