/** The WebSocket subprotocol of `kubectl exec`. Version 5 is the first in which the client can close stdin. */
export const EXEC_PROTOCOL = 'v5.channel.k8s.io'

/** The channel numbers. The first byte of each WebSocket message says which channel it belongs to. */
export const CHANNEL = { stdin: 0, stdout: 1, stderr: 2, status: 3, close: 255 } as const
