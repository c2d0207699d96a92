/** Keeps a cause from being printed twice. The same cause comes in several messages, each with other words around it. */

/** A shorter text, such as the reason of a freeze, may be part of an unrelated message. */
const SHORTEST_CAUSE = 24

/** A message may have been cut off, or may count other seconds and attempts. */
const essence = (message: string): string => message.replace(/\.\.\.$|\b\d+ (s|attempts?)\b/g, '')

/** What follows each occurrence of the message in the text. */
const remainders = (text: string, message: string): string[] => essence(text).split(essence(message)).slice(1)

/** Whether the text says all that the message says. */
export const covers = (text: string, message: string): boolean =>
  text === message ||
  text.endsWith(`: ${message}`) ||
  (message.length >= SHORTEST_CAUSE &&
    remainders(text, message).some((rest) => message.endsWith('...') || !/^[\w-]/.test(rest)))

/** Words before a known cause, and a sentence of advice after it, only frame it. Words that continue it are news. */
const reframes = (message: string, text: string): boolean =>
  covers(message, text) &&
  (text.endsWith('...') || remainders(message, text).some((rest) => rest === '' || rest.startsWith('. ')))

export const repeats = (message: string, told: readonly (string | undefined)[]): boolean =>
  told.some((text) => text && (covers(text, message) || reframes(message, text)))
