/** Frames DNS messages for TCP, where each message is preceded by its length in two bytes. */
import type { Readable } from 'node:stream'

export function framed(message: Buffer): Buffer {
  const length = Buffer.alloc(2)
  length.writeUInt16BE(message.length)
  return Buffer.concat([length, message])
}

export async function* messagesOf(stream: Readable): AsyncGenerator<Buffer> {
  let held = Buffer.alloc(0)
  // The stream must not be destroyed when its input ends, because the last answer may not have been sent yet.
  for await (const chunk of stream.iterator({ destroyOnReturn: false })) {
    held = Buffer.concat([held, chunk])
    while (held.length >= 2 && held.length >= 2 + held.readUInt16BE()) {
      const end = 2 + held.readUInt16BE()
      yield held.subarray(2, end)
      held = held.subarray(end)
    }
  }
}
