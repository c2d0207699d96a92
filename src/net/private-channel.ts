import { isLoopback } from './proxy.ts'

/** Whether nobody on the network can read or change a request to this URL: it is https, or http on loopback. */
export function isPrivateChannel(text: string): boolean {
  if (!URL.canParse(text)) return false
  const url = new URL(text)
  return url.protocol === 'https:' || (url.protocol === 'http:' && isLoopback(url))
}
