/** Shows Kobe's messages, which are written for a terminal. No part of a message is ever parsed as HTML. */
import type { ComponentChildren } from 'preact'
import { sentence } from '../sentence.ts'

/** A name moves to the next line as a whole. It breaks only if it is longer than a line. */
const Name = ({ children }: { children: ComponentChildren }) => <span class="name">{children}</span>

/** A browser would break a name such as `worker-5` at its hyphen. */
const withNames = (text: string) => text.split(/( )/).map((word) => (word.includes('-') ? <Name>{word}</Name> : word))

/** What stands between backticks is shown as code. */
export const Prose = ({ text }: { text: string }) => (
  <>{text.split(/`([^`]+)`/).map((part, index) => (index % 2 === 1 ? <code>{part}</code> : withNames(part)))}</>
)

export const Sentence = ({ text }: { text: string }) => <Prose text={sentence(text)} />
