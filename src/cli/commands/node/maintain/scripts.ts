/** Finds and reads the user's scripts in a command, so that an edit of them counts as a new command. */

import { hash } from 'node:crypto'
import { statSync } from 'node:fs'
import { basename, resolve } from 'node:path'
import { type ParseArgsOptionsConfig, parseArgs } from 'node:util'
import { codeOf } from '../../../../base/error-code.ts'
import { decodeText } from '../../../../base/text-encoding.ts'
import type { Scripts } from '../../../../core/maintain/command/command-digest.ts'
import { readBoundedFile } from '../../../../net/bounded-read.ts'
import { findProgram } from '../../../../net/find-program.ts'

interface Interpreter {
  readonly name: RegExp
  /** Its options that take a value. A single letter is a short option. */
  readonly withValue: string
  /** The options with which it runs no file. */
  readonly inline?: readonly string[]
  readonly takesSeveral?: true
}

const INTERPRETERS: readonly Interpreter[] = [
  { name: /^(a|ba|da|fi|k|mk|z)?sh$/, withValue: 'o O rcfile init-file', inline: ['c', 's'] },
  { name: /^(python|pypy)[\d.]*$/, withValue: 'W X check-hash-based-pycs', inline: ['c', 'm'] },
  {
    name: /^ansible-playbook(-[\d.]+)?$/,
    takesSeveral: true,
    withValue: [
      'i l e u t f c M T inventory inventory-file limit extra-vars user tags skip-tags forks connection module-path',
      'timeout private-key key-file vault-id vault-password-file vault-pass-file become-user become-method',
      'become-password-file become-pass-file connection-password-file conn-pass-file start-at-task',
      'ssh-common-args ssh-extra-args sftp-extra-args scp-extra-args',
    ].join(' '),
  },
]

/** Returns the files that the interpreter runs. Other arguments are left out, because inventories, keys and logs change for other reasons. */
function filesRunBy({ withValue, inline = [], takesSeveral }: Interpreter, args: string[]): string[] {
  const options: ParseArgsOptionsConfig = Object.fromEntries(
    withValue.split(' ').map((name) => [name, { type: 'string', ...(name.length === 1 && { short: name }) }]),
  )
  // The parser would take the value of a group such as `-euo pipefail` for a file, but knows it once the group is split.
  const words = args.flatMap((word) => /^(-[a-z]+)(o)$/.exec(word)?.slice(1).with(1, '-o') ?? word)
  const { tokens } = parseArgs({ args: words, options, strict: false, tokens: true })
  const files = tokens.flatMap((token) => (token.kind === 'positional' ? token.value : []))
  if (takesSeveral) return files
  const first = tokens.find(
    (token) => token.kind === 'positional' || (token.kind === 'option' && inline.includes(token.name)),
  )
  return first?.kind === 'positional' ? [first.value] : []
}

/** Returns the text without a byte order mark, or undefined if there is no such text file. */
function textAsSaved(path: string): string | undefined {
  try {
    if (!statSync(path).isFile()) return undefined
    const { text } = decodeText(readBoundedFile(path))
    return text.includes('\0') ? undefined : text
  } catch (error) {
    if (codeOf(error) === undefined) throw error
    return undefined
  }
}

const textOf = (path: string): string | undefined => textAsSaved(path)?.replaceAll('\r\n', '\n')

/** Returns true if the program is a script whose first line ends as on Windows, so that no system finds its interpreter. */
export function hasBrokenShebang(path: string): boolean {
  return /^#![^\n]*\r\n/.test(textAsSaved(path) ?? '')
}

/** Returns what changes whenever the file may have. */
function stampOf(path: string): string | undefined {
  const stats = statSync(path, { bigint: true, throwIfNoEntry: false })
  return stats && [stats.ino, stats.size, stats.ctimeNs].join()
}

export interface WatchedScripts extends Scripts {
  /** Returns the first script that has differed from its text at the start. It does not forget an edit that is undone. */
  edited(): string | undefined
}

export function readScripts([program = '', ...args]: readonly string[], cwd: string): WatchedScripts {
  const interpreter = INTERPRETERS.find(({ name }) => name.test(basename(program, '.exe')))
  const candidates = interpreter
    ? filesRunBy(interpreter, args).map((file) => ({ file, path: resolve(cwd, file) }))
    : [{ file: program, path: findProgram(program, cwd) ?? resolve(cwd, program) }]
  const scripts = candidates.flatMap(({ file, path }) => {
    const text = textOf(path)
    return text === undefined ? [] : { file, path, text, stamp: undefined as string | undefined }
  })
  function isEdited(script: (typeof scripts)[number]): boolean {
    const stamp = stampOf(script.path)
    if (stamp !== undefined && stamp === script.stamp) return false
    script.stamp = stamp
    return textOf(script.path) !== script.text
  }
  let edited: string | undefined
  return {
    files: scripts.map(({ file }) => file),
    content: hash('sha256', JSON.stringify(scripts.map(({ text }) => text))),
    edited() {
      edited ??= scripts.find(isEdited)?.file
      return edited
    },
  }
}
