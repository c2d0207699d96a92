/** Keeps a cause from being printed twice. The same cause comes in several messages, each with other words around it. */

/** A shorter text, such as the reason of a freeze, may be part of an unrelated message. */
const SHORTEST_CAUSE = 24

/** A message may have been cut off, or may count other seconds and attempts. */
const essence = (message: string): string => message.replace(/\.\.\.$|\b\d+ (s|attempts?)\b/g, '')

/** Whether the text says all that the message says. */
export const covers = (text: string, message: string): boolean =>
  text === message ||
  text.endsWith(`: ${message}`) ||
  (message.length >= SHORTEST_CAUSE && essence(text).includes(essence(message)))

export const repeats = (message: string, told: readonly (string | undefined)[]): boolean =>
  told.some((text) => text && (covers(text, message) || covers(message, text)))
