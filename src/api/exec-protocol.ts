/** The WebSocket protocol of `kubectl exec`, in the first version in which a client can end the input. */
export const EXEC_PROTOCOL = 'v5.channel.k8s.io'

/** The first byte of each message. */
export const CHANNEL = { stdin: 0, stdout: 1, stderr: 2, status: 3, close: 255 } as const

/** The port of `NODE_API`. Clients and members of earlier releases run `ctr images` there through the node's proxy. */
export const IMAGE_PORT = 10270
