/** Converts between IP addresses and the forms that they take in DNS names. */

const GROUPS = 8

/** Returns the name under `in-addr.arpa` or `ip6.arpa`, or undefined if the text is no IP address. */
export function reverseName(address: string): string | undefined {
  if (isIpv4(address)) return `${address.split('.').reverse().join('.')}.in-addr.arpa`
  const digits = groupsOf(address.toLowerCase())?.flatMap((group) => [...group.padStart(4, '0')])
  return digits && `${digits.reverse().join('.')}.ip6.arpa`
}

/** Returns the IP address that a DNS label such as `10-1-2-3` or `fd00--1` spells, or undefined if it spells none. */
export function undashed(label: string): string | undefined {
  return ['.', ':'].map((mark) => label.replaceAll('-', mark)).find((address) => reverseName(address) !== undefined)
}

function isIpv4(address: string): boolean {
  const parts = address.split('.')
  return parts.length === 4 && parts.every((part) => /^(0|[1-9]\d{0,2})$/.test(part) && Number(part) < 256)
}

function groupsOf(address: string): readonly string[] | undefined {
  const [head = [], tail, ...more] = address.split('::').map((half) => (half === '' ? [] : half.split(':')))
  const zeros = tail === undefined ? 0 : Math.max(1, GROUPS - head.length - tail.length)
  const groups = [...head, ...Array.from({ length: zeros }, () => '0'), ...(tail ?? [])]
  const isValid = more.length === 0 && groups.length === GROUPS && groups.every((one) => /^[0-9a-f]{1,4}$/.test(one))
  return isValid ? groups : undefined
}
