import { once } from 'node:events'
import { createServer, type ServerResponse } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { expect, it } from 'vitest'
import { answerClientErrors } from './client-error.ts'

it.each([
  ['headers that are too large', `GET / HTTP/1.1\r\nHost: x\r\nX-Big: ${'x'.repeat(2000)}\r\n\r\n`, 431],
  ['what is no request', 'hello\r\n\r\n', 400],
])('%s get a Status response, and the connection is closed', async (...[, sent, code]) => {
  const server = createServer({ maxHeaderSize: 1000 })
  answerClientErrors(server, new Set<ServerResponse>())
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1')
  socket.write(sent)
  let answer = ''
  for await (const chunk of socket) answer += chunk
  server.close()
  expect(answer).toContain(`HTTP/1.1 ${code} `)
  expect(JSON.parse(answer.slice(answer.indexOf('\r\n\r\n')))).toMatchObject({ kind: 'Status', code })
})
