/** Prints what an e2e test is doing, so that its output is easy to follow. */
export function say(...lines: string[]): void {
  for (const line of lines) process.stdout.write(`    ${line.trimEnd().replaceAll('\n', '\n    ')}\n`)
}
