/** Reads the README and the guides, for the tests that run their commands. */
import assert from 'node:assert/strict'
import { readFileSync, realpathSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parse } from 'yaml'
import { ROOT } from '../run.ts'

/** test/e2e/docs/guide-output.test.ts runs every block without a language in these pages. */
export const RUN_IN_ORDER = [
  'README.md',
  ...[
    'getting-started',
    'pools',
    'prepare-members',
    'copy-a-cluster',
    'embedded-clusters',
    'ci-jobs',
    'debug-a-failed-job',
    'access',
    'share-a-pool',
    'verified-destroy',
    'operate-a-cluster',
    'rotate-nodes',
    'hooks',
    'automatic-mode',
    'keep-services-up',
    'retire-a-node-pool',
    'patch-gpu-nodes',
  ].map((name) => `docs/guides/${name}.md`),
  'docs/reference/simulated-nodes.md',
]

export interface Block {
  /** The nearest heading of the second level above the block. */
  readonly heading: string
  /** The nearest heading of the third level between that heading and the block. */
  readonly subheading?: string
  /** Commands have none, or `sh`. Output and manifests have another. */
  readonly language: string
  readonly lines: readonly string[]
  /** The name of a whole file, from an info string such as `yaml title="pool.yaml"`. */
  readonly file: string | undefined
  /** What a block of commands prints: the next block, if that has the language `text` and the same heading. */
  readonly output?: readonly string[]
}

export const readFromRoot = (path: string): string => readFileSync(join(ROOT, path), 'utf8')

type Headings = Pick<Block, 'heading' | 'subheading'>

function headingsAfter(line: string, before: Headings): Headings {
  if (line.startsWith('## ')) return { heading: line.slice(3) }
  return line.startsWith('### ') ? { ...before, subheading: line.slice(4) } : before
}

export function blocksOf(page: string): Block[] {
  const blocks: Block[] = []
  let headings: Headings = { heading: '' }
  let lines: string[] | undefined
  for (const line of readFromRoot(page).split('\n')) {
    if (line.startsWith('```')) {
      lines = lines === undefined ? [] : undefined
      const [, language = '', file] = /^```(\w*)(?: title="(.*)")?/.exec(line)!
      if (lines !== undefined) blocks.push({ ...headings, language, lines, file })
    } else if (lines !== undefined) lines.push(line)
    else headings = headingsAfter(line, headings)
  }
  return blocks.map((block, index) => {
    const next = blocks[index + 1]
    const hasOutput = isCommands(block) && next?.language === 'text' && next.heading === block.heading
    return hasOutput ? { ...block, output: next.lines } : block
  })
}

export const isCommands = ({ language, file }: Block): boolean => ['', 'sh'].includes(language) && file === undefined

/** The blocks under one heading of the second level. A heading without blocks is an error, so that a renamed one cannot empty a test. */
export function sectionOf(page: string, heading: string): Block[] {
  const blocks = blocksOf(page).filter((block) => block.heading === heading)
  return blocks.length > 0 ? blocks : assert.fail(`${page} has no blocks under "${heading}"`)
}

/** The blocks of commands of a page, without those of a section that another test runs. */
export const commandsOutside = (page: string, heading: string): Block[] =>
  blocksOf(page).filter((block) => isCommands(block) && block.heading !== heading)

/** The first block of commands under the heading of a guide that begins with `heading`. */
export function blockUnder(guide: string, heading: string): Block {
  const block = blocksOf(`docs/guides/${guide}`).find((one) => isCommands(one) && one.heading.startsWith(heading))
  return block ?? assert.fail(`${guide} has no commands under "${heading}"`)
}

/** The names and times that differ from run to run. */
const VARYING: readonly (readonly [RegExp, string])[] = [
  [/\d{4}-\d\d-\d\d[T ]\d\d:\d\d[\d:.]*Z?|\b\d\d:\d\d:\d\d\b/g, 'TIME'],
  [/\b\d+(\.\d+)? ?(ms|[smhd])( ?\d+[smh])*\b/g, 'DURATION'],
  [new RegExp(`${realpathSync(tmpdir())}/[\\w.-]+|/home/ada`, 'g'), 'HOME'],
  [/(?<=(127\.0\.0\.1|localhost):|\bprocess +)\d+/g, 'NUMBER'],
  [/\b[\da-f]{8,}(-[\da-f]{4,})*\b/g, 'ID'],
  // Kubernetes generates names without vowels.
  [/(?<=-)[b-df-hj-np-tv-xz\d]{5,10}\b/g, 'ID'],
  [/(?<=\bpool-[\w-]+-)\d+\b/g, 'NUMBER'],
  [/[ \t]+/g, ' '],
]

const comparable = (lines: readonly string[]): string[] =>
  lines
    .map((line) => VARYING.reduce((text, [pattern, mask]) => text.replace(pattern, mask), line).trim())
    .filter((line) => line !== '')

/** Compares what the commands printed with the output in the manual, where `...` stands for any lines, or for any text within a line. */
export function expectPrinted({ output }: Pick<Block, 'output'>, printed: string): void {
  if (output === undefined) return
  const asText = (lines: string[]) => lines.map((line) => `${line}\n`).join('')
  const [expected, actual] = [comparable(output), asText(comparable(printed.split('\n')))]
  const pattern = expected.map((line) =>
    line === '...' ? '(?:.*\n)*?' : `${line.replace(/[^\w ]/g, '\\$&').replaceAll('\\.\\.\\.', '.*')}\n`,
  )
  if (!new RegExp(`^${pattern.join('')}$`).test(actual)) assert.equal(actual, asText(expected))
}

/** The lines of a block without their comments. */
export const commandsIn = ({ lines }: Block): string[] =>
  lines.map((line) => line.replace(/\s+#.*$/, '').trim()).filter((line) => line !== '')

/** The YAML under a heading of the CI guide. */
export const pipelineOf = (heading: string) =>
  parse(
    blocksOf('docs/guides/ci-jobs.md')
      .find((block) => block.heading === heading && block.language === 'yaml')!
      .lines.join('\n'),
  )
