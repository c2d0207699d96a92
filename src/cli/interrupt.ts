/** Signals that end a command, and their exit codes. */
import { EXIT, type ExitCode } from './user-error.ts'

export const ENDING_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
export type EndingSignal = (typeof ENDING_SIGNALS)[number]

/** The third signal forces a stop. The second is often a duplicate: npm forwards one that the process group also received. */
export const SIGNALS_TO_FORCE = 3

const EXIT_CODES: Readonly<Record<EndingSignal, ExitCode>> = {
  SIGINT: EXIT.interrupted,
  SIGTERM: EXIT.terminated,
  SIGHUP: EXIT.hangup,
}

/** The abort reason for a signal. */
export class Interrupt extends Error {
  override readonly name = 'Interrupt'
  readonly signalName: EndingSignal

  constructor(signalName: EndingSignal) {
    super(`interrupted by ${signalName}`)
    this.signalName = signalName
  }
}

/** An abort that no signal caused counts as Ctrl-C. */
export function interruptCode(signal: AbortSignal): ExitCode {
  return signal.reason instanceof Interrupt ? EXIT_CODES[signal.reason.signalName] : EXIT.interrupted
}
