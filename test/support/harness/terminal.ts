/** Runs a command on a pseudo-terminal of 80 by 30, and reads what a terminal emulator shows. */

import xterm from '@xterm/headless'
import { shellQuoted } from '../../../src/base/shell-quoted.ts'

const SIZE = { cols: 80, rows: 30 }

/** Returns the shell command that runs `line` on such a terminal. Its input stays open, as a keyboard's does. */
export function onTerminal(line: string): string {
  const keyboard = 'pipe=$(mktemp -u); mkfifo $pipe; exec <>$pipe; rm $pipe'
  const command = shellQuoted(`stty cols ${SIZE.cols} rows ${SIZE.rows}; exec ${line}`)
  return `sh -c '${keyboard}; exec env -u CI -u NO_COLOR TERM=xterm script --quiet --return --command "$0" /dev/null' ${command}`
}

/** `overflows` are the rows that the terminal itself has broken off a longer line. */
export async function readTerminal(printed: string) {
  const terminal = new xterm.Terminal({ ...SIZE, allowProposedApi: true })
  await new Promise<void>((written) => terminal.write(printed, written))
  const { active } = terminal.buffer
  const rows = Array.from({ length: active.length }, (_, at) => active.getLine(at)!)
  const textOf = (some: typeof rows): string =>
    some
      .map((row) => row.translateToString().trimEnd())
      .join('\n')
      .trimEnd()
  const shown = {
    all: textOf(rows),
    screen: textOf(rows.slice(active.baseY)),
    overflows: textOf(rows.filter(({ isWrapped }) => isWrapped)),
  }
  terminal.dispose()
  return shown
}
