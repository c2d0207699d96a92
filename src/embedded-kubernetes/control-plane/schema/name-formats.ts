/** Defines the formats of Kubernetes names, each with kube-apiserver's error message for a mismatch `[k8s apimachinery validation]`. */

export interface NameFormat {
  readonly maxLength: number
  readonly rule: string
  /** Reports whether a string matches the format's pattern, without checking `maxLength`. */
  matches(text: string): boolean
}

function format(pattern: string, words: string, examples: readonly string[]): NameFormat {
  const whole = new RegExp(`^(?:${pattern})$`)
  const rule = `${words} (e.g. '${examples.join("',  or '")}', regex used for validation is '${pattern}')`
  return { maxLength: 63, rule, matches: (text) => whole.test(text) }
}

const LABEL = '[a-z0-9]([-a-z0-9]*[a-z0-9])?'
const NAME = '([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]'
const LOWER_CASE = 'must consist of lower case alphanumeric characters'
const ENDS = 'and must start and end with an alphanumeric character'
export const NAME_WORDS = `consist of alphanumeric characters, '-', '_' or '.', ${ENDS}`

export const DNS_LABEL = format(LABEL, `a lowercase RFC 1123 label ${LOWER_CASE} or '-', ${ENDS}`, [
  'my-name',
  '123-abc',
])
export const DNS_1035_LABEL = format(
  '[a-z]([-a-z0-9]*[a-z0-9])?',
  `a DNS-1035 label ${LOWER_CASE} or '-', start with an alphabetic character, and end with an alphanumeric character`,
  ['my-name', 'abc-123'],
)
export const SUBDOMAIN: NameFormat = {
  ...format(`${LABEL}(\\.${LABEL})*`, `a lowercase RFC 1123 subdomain ${LOWER_CASE}, '-' or '.', ${ENDS}`, [
    'example.com',
  ]),
  maxLength: 253,
  // Each label is matched separately, because the full pattern could overflow the regular expression stack on a huge string.
  matches: (text) => text.split('.').every(DNS_LABEL.matches),
}
export const NAME_PART = format(NAME, `name part must ${NAME_WORDS}`, ['MyName', 'my.name', '123-abc'])
export const LABEL_VALUE = format(`(${NAME})?`, `a valid label must be an empty string or ${NAME_WORDS}`, [
  'MyValue',
  'my_value',
  '12345',
])

export const hasFormat = (format: NameFormat, text: string): boolean =>
  text.length <= format.maxLength && format.matches(text)

export const formatProblems = ({ maxLength, rule, matches }: NameFormat, text: string, unit = 'bytes'): string[] => [
  ...(text.length > maxLength ? [`must be no more than ${maxLength} ${unit}`] : []),
  ...(matches(text) ? [] : [rule]),
]
