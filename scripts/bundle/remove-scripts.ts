/**
 * A clone needs its `prepare` script for `npm ci`, `npm link` and installs from Git. A tarball is built already, but npm warns of
 * that script when it installs one. No other script works without the clone either, so a tarball loses them all.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { buffer } from 'node:stream/consumers'
import { gunzipSync, gzipSync } from 'node:zlib'
import { extract, pack } from 'tar-stream'

/** Rewrites the tarball. Editing the clone's `package.json` instead would leave it damaged whenever `npm pack` fails. */
export async function removeScripts(tarball: string): Promise<void> {
  const entries = extract()
  const rewritten = pack()
  const bytes = buffer(rewritten)
  entries.end(gunzipSync(readFileSync(tarball)))
  for await (const entry of entries) {
    const content = await buffer(entry)
    rewritten.entry(entry.header, entry.header.name === 'package/package.json' ? withoutScripts(content) : content)
  }
  rewritten.finalize()
  writeFileSync(tarball, gzipSync(await bytes, { level: 9 }))
}

function withoutScripts(manifest: Buffer): Buffer {
  const { scripts: _scripts, ...rest } = JSON.parse(manifest.toString())
  return Buffer.from(`${JSON.stringify(rest, null, 2)}\n`)
}
