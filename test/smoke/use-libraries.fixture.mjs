// Loads every chunk, and calls the libraries that the other tests do not reach, against servers of its own. The argument is `dist`.
import { once } from 'node:events'
import { readdirSync } from 'node:fs'
import { createServer } from 'node:http'
import { createRequire } from 'node:module'
import { pathToFileURL } from 'node:url'

const chunks = `${process.argv[2]}/chunks`
const modules = []
for (const file of readdirSync(chunks).filter((name) => name.endsWith('.js'))) {
  const chunk = await import(pathToFileURL(`${chunks}/${file}`).href)
  modules.push(chunk, ...Object.values(chunk))
}
const libraryWith = (name) => modules.find((module) => typeof module?.[name] === 'function')

const signedFor = []
const server = createServer((request, response) => {
  signedFor.push(/\/(\w+)\/aws4_request/.exec(request.headers.authorization)?.[1])
  request.resume().on('end', () => response.end('<Response></Response>'))
})
await once(server.listen(0, '127.0.0.1'), 'listening')
const aws = { region: 'eu-west-1', endpoint: `http://127.0.0.1:${server.address().port}` }
// The default credential chain finds these, and never asks a metadata service.
Object.assign(process.env, { AWS_ACCESS_KEY_ID: 'id', AWS_SECRET_ACCESS_KEY: 'key', AWS_EC2_METADATA_DISABLED: 'true' })
delete process.env.AWS_PROFILE

const { AutoScaling } = libraryWith('AutoScaling')
await new AutoScaling(aws).describeAutoScalingGroups({})
const { EC2 } = libraryWith('EC2')
await new EC2(aws).describeInstances({})
const { S3Client, ListObjectsV2Command } = libraryWith('S3Client')
await new S3Client({ ...aws, forcePathStyle: true }).send(new ListObjectsV2Command({ Bucket: 'bundles' }))
server.close()
server.closeAllConnections()

// Without its native addon, ssh2 runs this cipher in WebAssembly.
const { Client, Server, utils } = libraryWith('OpenSSHAgent')
const sshd = new Server({ hostKeys: [utils.generateKeyPairSync('ecdsa', { bits: 256 }).private] }, (peer) =>
  peer.on('authentication', (attempt) => attempt.accept()),
)
await once(sshd.listen(0, '127.0.0.1'), 'listening')
const algorithms = { cipher: ['chacha20-poly1305@openssh.com'] }
const ssh = new Client().connect({ host: '127.0.0.1', port: sshd.address().port, username: 'test', algorithms })
await once(ssh, 'ready')
ssh.end()
sshd.close()

const { WebSocket, WebSocketServer } = createRequire(import.meta.url)(`${process.argv[2]}/required/ws.js`)
const sockets = new WebSocketServer({ host: '127.0.0.1', port: 0 }).on('connection', (peer) => peer.close(1000))
await once(sockets, 'listening')
await once(new WebSocket(`ws://127.0.0.1:${sockets.address().port}`), 'close')
sockets.close()

process.stdout.write(JSON.stringify({ signedFor }))
