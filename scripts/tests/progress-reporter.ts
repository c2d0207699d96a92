/** A vitest reporter that prints a line after each tenth of the files, in place of a list of passed tests. */
import type { Reporter } from 'vitest/node'

const STEPS = 10

export default class ProgressReporter implements Reporter {
  #total = 0
  #finished = 0

  onTestRunStart(files: readonly unknown[]): void {
    this.#total = files.length
  }

  onTestModuleEnd(): void {
    this.#finished++
    if (this.#finished % Math.ceil(this.#total / STEPS) === 0)
      console.log(`   ${this.#finished} of ${this.#total} files finished (${process.uptime().toFixed(0)} s)`)
  }
}
