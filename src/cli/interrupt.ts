/** Signals that end a command, and their exit codes. */
import { EXIT, type ExitCode } from './user-error.ts'

export const ENDING_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
export type EndingSignal = (typeof ENDING_SIGNALS)[number]

/**
 * The number of signals after which the process stops without cleaning up. Two are not enough, because the second is
 * often a duplicate: npm forwards a signal that the whole process group has also received.
 */
export const SIGNALS_TO_FORCE = 3

const EXIT_CODES: Readonly<Record<EndingSignal, ExitCode>> = {
  SIGINT: EXIT.interrupted,
  SIGTERM: EXIT.terminated,
  SIGHUP: EXIT.hangup,
}

/** The reason with which a command's AbortSignal is aborted when the process receives SIGINT, SIGTERM or SIGHUP. */
export class Interrupt extends Error {
  override readonly name = 'Interrupt'
  readonly signalName: EndingSignal

  constructor(signalName: EndingSignal) {
    super(`interrupted by ${signalName}`)
    this.signalName = signalName
  }
}

/** Returns the exit code for an aborted command. An abort that no process signal caused counts as Ctrl-C. */
export function interruptCode(signal: AbortSignal): ExitCode {
  return signal.reason instanceof Interrupt ? EXIT_CODES[signal.reason.signalName] : EXIT.interrupted
}
