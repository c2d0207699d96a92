/** Shows Kobe's messages, which are written for a terminal. No part of a message is ever parsed as HTML. */
import type { ComponentChildren } from 'preact'
import { sentence } from '../sentence.ts'
import { withLocalTimes } from '../time.ts'

/** Keeps a name on one line, unless it is longer than a whole line. */
const Name = ({ children }: { children: ComponentChildren }) => <span class="name">{children}</span>

/** Wraps each hyphenated word in `Name`, because a browser would break a name such as `worker-5` at its hyphen. */
const withNames = (text: string) => text.split(/( )/).map((word) => (word.includes('-') ? <Name>{word}</Name> : word))

/** Renders a message, with its times in the local zone. The text between backticks is shown as code, and stays as it is. */
export const Prose = ({ text }: { text: string }) => (
  <>
    {text
      .split(/`([^`]+)`/)
      .map((part, index) => (index % 2 === 1 ? <code>{part}</code> : withNames(withLocalTimes(part))))}
  </>
)

export const Sentence = ({ text }: { text: string }) => <Prose text={sentence(text)} />
