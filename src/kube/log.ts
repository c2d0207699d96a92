/** The logger interface, which pino implements. Fields must never contain secrets. */
export interface Log {
  debug(fields: object, message: string): void
  info(fields: object, message: string): void
  warn(fields: object, message: string): void
  error(fields: object, message: string): void
  /** Returns a logger that adds `fields` to every line. */
  child(fields: object): Log
  /** Writes an audit line regardless of the log level. If a logger lacks this method, audit lines are written with `info`. */
  audit?(fields: object, message: string): void
}

const ignore = (): undefined => undefined

/** A logger that discards every line. */
export const silentLog: Log = { debug: ignore, info: ignore, warn: ignore, error: ignore, child: () => silentLog }
