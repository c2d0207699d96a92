import { isLoopback } from './proxy.ts'

/** Reports whether requests to this URL are safe from being read or changed on the network: it is HTTPS, or HTTP on loopback. */
export function isPrivateChannel(text: string): boolean {
  if (!URL.canParse(text)) return false
  const url = new URL(text)
  return url.protocol === 'https:' || (url.protocol === 'http:' && isLoopback(url))
}
