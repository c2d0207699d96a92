const MAX_LOG_LINE = 240

/** Reports whether a log line gives the reason why a k3s or Kubernetes process exited. */
export const isFatal = (line: string): boolean => /level=fatal|Shutdown request received: |^panic: |^F\d{4} /.test(line)

/**
 * Returns the last fatal line of a log, or its last line if none is fatal. Passwords in URLs and tokens of 64 hex
 * digits are masked, because anybody who may lease from the pool can see the line.
 */
export function lastLogLine(log: string | undefined): string | undefined {
  const lines = log?.split('\n').filter((line) => line.trim() !== '') ?? []
  const line = lines.findLast(isFatal) ?? lines.at(-1)
  return line
    ?.replace(/^time="[^"]*" /, '')
    .replace(/(:\/\/[^:/\s]*:)\S*@/g, '$1***@')
    .replace(/\b[0-9a-f]{64}\b/g, '***')
    .trim()
    .slice(0, MAX_LOG_LINE)
}
