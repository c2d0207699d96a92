/** Finds citations that no longer hold: of npm commands, of paths in the maintainers' guides, and of the source text that a planted defect replaces. */

import { existsSync, globSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ALL_DEFECTS } from '../../test/explore/mutants/index.ts'
import { filesOf, isInSuite, ROOT, SUITE_TIERS } from '../tests/tiers.ts'

const read = (path: string): string => (existsSync(join(ROOT, path)) ? readFileSync(join(ROOT, path), 'utf8') : '')

function plantedDefects(): string[] {
  return ALL_DEFECTS.filter(({ file, find }) => read(file).split(find).length !== 2).map(
    ({ file, name }) => `${file}: the text of the planted defect "${name}" does not occur exactly once`,
  )
}

function npmCommands(): string[] {
  const { scripts } = JSON.parse(read('package.json'))
  const suites = SUITE_TIERS.flatMap(filesOf)
  const works = ([, script = '', suite]: RegExpExecArray) =>
    script in scripts && (script !== 'e2e' || suite === undefined || suites.some((file) => isInSuite(file, suite)))
  return globSync(['*.md', '{docs,design}/**/*.md'], { cwd: ROOT }).flatMap((page) =>
    [...read(page).matchAll(/npm (?:run |(?=start|test))([a-z\d:]+)(?: -- ([a-z][\w/-]*))?/g)]
      .filter((command) => !works(command))
      .map(([command]) => `${page}: \`${command}\` names no script or suite`),
  )
}

/** A guide may shorten a path, so it is enough that some file or folder ends in it. */
function pathsInGuides(): string[] {
  const known = globSync('{src,test,scripts,docs,design,deploy,action,bench,bin}/**', { cwd: ROOT }).map(
    (path) => `/${path.replaceAll('\\', '/')}`,
  )
  const exists = (page: string, path: string): boolean =>
    existsSync(join(ROOT, dirname(page), path)) || known.some((one) => one.endsWith(`/${path.replace(/\/$/, '')}`))
  return globSync(['AGENTS.md', 'src/**/README.md'], { cwd: ROOT }).flatMap((page) =>
    (read(page).match(/(?<=`)[a-z.][a-z\d./-]*(?:\/|\.tsx?|\.md)(?=`)|(?<=\]\()[\w./-]+/g) ?? [])
      .filter((path) => !exists(page, path))
      .map((path) => `${page}: ${path} does not exist`),
  )
}

export const brokenCitations = (): string[] => [...plantedDefects(), ...npmCommands(), ...pathsInGuides()]
