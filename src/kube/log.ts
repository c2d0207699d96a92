/** The logger interface, which pino implements. Fields must never contain secrets. */
export interface Log {
  debug(fields: object, message: string): void
  info(fields: object, message: string): void
  warn(fields: object, message: string): void
  error(fields: object, message: string): void
  /** A logger that adds `fields` to every line. */
  child(fields: object): Log
  /** Writes an audit line, whatever the log level. Without it, they go to `info`. */
  audit?(fields: object, message: string): void
}

const ignore = (): undefined => undefined

/** Discards every line. */
export const silentLog: Log = { debug: ignore, info: ignore, warn: ignore, error: ignore, child: () => silentLog }
