/**
 * Recognizes a start under `nohup`. That program makes its command ignore SIGHUP, but Node.js undoes this before any
 * script runs, so only the other traces of `nohup` are left to go by.
 */
import { fstatSync } from 'node:fs'
import { basename } from 'node:path'
import { isatty } from 'node:tty'
import { processEnv } from '../../config.ts'

/**
 * Returns true if this process is meant to outlive its terminal. Call it at the start, because a terminal that has
 * closed is no longer recognized as one.
 */
export function isUnderNohup(): boolean {
  if (process.platform === 'win32' || isatty(1) || isatty(2)) return false
  // bash and zsh put the program that they start into this variable.
  if (basename(processEnv()['_'] ?? '') === 'nohup') return true
  // A pipe leads to a program that ends with the terminal, and that would leave this process behind.
  const stdout = fstatSync(1)
  return !isatty(0) && !stdout.isFIFO() && !stdout.isSocket()
}
