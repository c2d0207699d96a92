import { describe, expect, test } from 'vitest'
import { json, startCliBench } from '../../../test/support/harness/cli-bench.ts'
import { readFromRoot } from '../../../test/support/harness/manual.ts'
import { COMMANDS } from '../command-table.ts'
import type { CommandDefinition, CommandEntry } from '../define-command.ts'
import { OUTPUT_OPTIONS, TARGET_OPTIONS } from '../global-options.ts'
import { runCli } from '../program.ts'

interface Listed {
  readonly path: readonly string[]
  readonly entry: CommandEntry
  readonly definition: CommandDefinition
}

async function allOf(entries: readonly CommandEntry[], parent: readonly string[] = []): Promise<Listed[]> {
  const lists = await Promise.all(
    entries.map(async (entry) => {
      const definition = await entry.load()
      const path = [...parent, entry.name]
      return [{ path, entry, definition }, ...(await allOf(definition.subcommands ?? [], path))]
    }),
  )
  return lists.flat()
}

const listed = await allOf(COMMANDS)

async function helpOf(...argv: string[]) {
  let stdout = ''
  let stderr = ''
  const code = await runCli({
    argv,
    program: 'kobe',
    env: { HOME: '/nowhere' },
    cwd: '/',
    stdout: { write: (text) => (stdout += text) },
    stderr: { write: (text) => (stderr += text) },
    signal: new AbortController().signal,
  })
  return { code, stdout, stderr }
}

/** Help wraps lines; what it says does not depend on where. */
const unwrapped = (text: string) => text.replaceAll(/\s+/g, ' ')

describe.each(listed.map((one) => [one.path.join(' '), one] as const))(
  'kobe %s',
  (_name, { path, entry, definition }) => {
    const options = [...(definition.options ?? []), ...(definition.offline ? [] : TARGET_OPTIONS), ...OUTPUT_OPTIONS]

    test('its help is complete: arguments, options, details, examples', async () => {
      const { code, stdout } = await helpOf(...path, '--help')
      const help = unwrapped(stdout)
      expect(code).toBe(0)
      expect(help).toContain(unwrapped(entry.summary))
      expect(help).toContain(unwrapped(definition.details?.split('\n\n')[0] ?? ''))
      for (const { name, description } of definition.args ?? []) {
        expect(help).toContain(name)
        expect(help).toContain(unwrapped(description))
      }
      for (const { flags, description } of definition.options?.filter(({ hidden }) => !hidden) ?? []) {
        expect(help).toContain(flags)
        expect(help).toContain(unwrapped(description))
      }
      for (const [line, does] of definition.examples ?? [])
        for (const text of [line, does]) expect(help.replaceAll(/ [#\\](?= )/g, '')).toContain(text)
    })

    test('its summary is one line without a full stop, and it has an example', () => {
      expect(entry.summary).toMatch(/^[A-Z].*[^.]$/)
      expect(definition.examples?.length ?? 0).toBeGreaterThan(0)
    })

    test('its examples use options that exist', () => {
      const known = options.flatMap(({ flags }) => flags.split(/[ ,]+/).filter((word) => word.startsWith('-')))
      for (const [line] of definition.examples ?? []) {
        expect(line.startsWith('kobe ')).toBe(true)
        const [own = ''] = line.split(' -- ')
        if (own.startsWith(`kobe ${path.join(' ')}`) && definition.subcommands === undefined) {
          for (const flag of own.split(' ').filter((word) => /^-./.test(word))) expect(known).toContain(flag)
        }
      }
    })

    test('its help fits 80 columns, has an early example and little prose, and the reference has the rest', async () => {
      const { stdout } = await helpOf(...path, '--help')
      const lines = stdout.split('\n')
      expect(lines.filter((line) => line.length > 80)).toEqual([])
      expect(lines.slice(0, 20)).toContainEqual(expect.stringMatching(/^ {2}kobe /))
      const prose = stdout.split('\n\n').filter((block) => !/^(Usage|Global options):|^.*:\n {2}/.test(block))
      expect(prose.join('\n').split('\n').length).toBeLessThanOrEqual(10)
      const reference = readFromRoot(/^More: (.*)/m.exec(stdout)![1]!).replaceAll('&lt;', '<')
      expect(reference).toContain(entry.summary)
      for (const paragraph of definition.details?.split('\n\n') ?? [])
        if (!unwrapped(stdout).includes(unwrapped(paragraph))) expect(reference).toContain(paragraph)
    })
  },
)

test('`kobe help lease` is `kobe lease --help`, and bare `kobe` is `kobe --help`', async () => {
  expect(await helpOf('help', 'lease')).toEqual(await helpOf('lease', '--help'))
  expect(await helpOf()).toEqual(await helpOf('--help'))
  expect((await helpOf('config')).stdout).toContain('Usage: kobe config')
})

test.each([
  [['rollout', 'prod'], '`kobe node rollout`'],
  [['leases'], '`kobe list`'],
  [['lease', 'release', 'dev'], '`kobe release`'],
  [['lese'], 'did you mean `kobe lease`?'],
  [['node', 'list'], '`kobe cluster show <cluster>` or `kobe node status`'],
  [['node', 'pause', 'demo'], '`kobe node freeze`'],
  [['node', 'restart', 'demo'], '`kobe node rollout <cluster> --restart`'],
  [['node', 'upgrade', 'demo'], '`kobe cluster upgrade`'],
  [['node', 'constructor'], '`kobe node --help`'],
  [['pool', 'rollback', 'ci'], '`kobe pool undo`'],
  [['pool', 'scale', 'ci'], 'spec.size'],
  [['cluster', 'status', 'demo'], '`kobe cluster show`'],
  [['cluster', 'strat', 'demo'], '`kobe cluster start`'],
  [['extend', 'dev', '1h'], '`kobe extend dev --ttl 1h`'],
  [['explain', 'ci'], '`kobe explain pool ci`'],
  [['node', 'status', '--cluster', 'demo'], '`kobe node status <cluster>`'],
  [['list', 'pools'], '`kobe pools`'],
  [['node', 'rollout', 'demo', '--image', 'v2'], '--image is an option of `kobe node rotate`'],
  [['node', 'rollout', 'demo', '--frobnicate'], '`kobe node rollout --help`'],
  [['pool', 'diff', 'pool.yaml'], '`kobe pool diff -f FILE`'],
  [['cluster', 'upgrade', 'demo', '--version', '1.37.0'], 'did you mean --to?'],
  [['lease', 'ci', '--timeout', 'soon'], 'not a duration'],
  [['lease', '--tt', '1'], 'Did you mean --ttl?'],
  [['lease', 'a', 'b'], 'too many arguments'],
  [['pools', '-o', 'xml'], 'Allowed choices are text, wide, json, yaml'],
  [['with-lease', 'ci'], "missing required argument 'command'"],
  [['lease', 'ci', '--ttl', '5 bananas'], 'not a duration'],
  [['lease', 'ci', '--ensure'], '--ensure needs --name'],
  [['lease', 'ci', '--no-wait', '--keepalive'], 'cannot be combined with'],
  [['lease', 'ci', '--no-wait', '--print'], 'before there is a kubeconfig'],
  [['lease', 'ci', '--metadata', 'x'], 'not a name=value pair'],
  [['wait', 'pool', 'ci', '--for', 'blue'], 'unknown pool state: blue'],
  [['config', 'use', 'x'], 'there is no target x'],
  [['config', 'set', 'x'], 'a new target needs --endpoint'],
])('`kobe %j` is refused with a way out and code 2', async (argv, text) => {
  const { code, stdout, stderr } = await helpOf(...argv)
  expect(code).toBe(2)
  expect(stdout).toBe('')
  expect(stderr).toContain(text)
  expect(stderr).toMatch(/\n {2}fix: /)
})

test('`kobe lease list` suggests `kobe list` only after it has asked for a pool of that name', async () => {
  await using bench = await startCliBench({
    'POST /v1/leases': json(404, { error: 'Profile not found', reason: 'pool_not_found' }),
  })
  expect(await bench.kobe('lease', 'list')).toMatchObject({
    code: 4,
    stderr: expect.stringContaining('did you mean `kobe list`?'),
  })
  expect(bench.sent('POST /v1/leases')).toHaveLength(1)
})

test.each(['status', 'stat', 'stats', 'staus', 'describe', 'list', 'get', 'show', 'history', 'logs', 'info'])(
  'a guess at `%s` never leads to a command that changes something',
  async (word) => {
    for (const parent of [[], ['pool'], ['node'], ['cluster'], ['config'], ['quarantine']]) {
      if (listed.some(({ path }) => path.join(' ') === [...parent, word].join(' '))) continue
      const { stderr } = await helpOf(...parent, word)
      for (const [, command] of stderr.matchAll(/`kobe ([^`]*)`/g))
        expect(command).toMatch(/--help|\b(status|list|pools|show|explain|history|report|view|diagnostics)\b/)
    }
  },
)

test('every command that a guess offers exists', () => {
  const source = readFromRoot('src/cli/help/guesses.ts').split('const READING')[0]!
  const offered = [...source.matchAll(/: \[('.*?')\]/g)].flatMap(([, list]) => list!.slice(1, -1).split("', '"))
  expect(offered.length).toBeGreaterThan(50)
  for (const line of offered) {
    const command = listed.findLast(({ path }) => `${line} `.startsWith(`${path.join(' ')} `))
    expect(command?.definition.run, line).toBeDefined()
    for (const flag of line.match(/--[\w-]+/g) ?? [])
      expect(command?.definition.options?.map(({ flags }) => flags).join(), line).toContain(flag)
  }
})

const waiting = listed.filter(({ definition }) =>
  definition.options?.some(({ flags }) => /--(wait|no-wait|follow|timeout|wait-timeout)( |$)/.test(flags)),
)

test.each(waiting.map(({ path }) => [path.join(' ')]))('`kobe %s` takes --wait and --timeout', async (path) => {
  const { stderr } = await helpOf(...path.split(' '), '--wait', '--timeout', '5s', '--last')
  expect(stderr).toMatch(/unknown option '--last'|missing required argument/)
})

test('`kobe node --help` lists first what needs only a kubeconfig', async () => {
  const [, first = ''] = /need only a kubeconfig:\n(.*?)\n\n/s.exec((await helpOf('node', '--help')).stdout) ?? []
  const offline = listed.filter(({ path, definition }) => path[0] === 'node' && definition.offline)
  expect(first.match(/(?<=^ {2})\w+/gm)).toEqual(offline.map(({ entry }) => entry.name))
})
