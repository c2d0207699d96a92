import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { rootCertificates } from 'node:tls'
import { afterAll, describe, expect, it } from 'vitest'
import { decodeText } from '../base/text-encoding.ts'
import { parseConfig } from './config-files.ts'
import { parseCertificates, parseJson, parseToken, parseToml, readUserFile } from './user-file.ts'
import { parseYaml } from './user-yaml.ts'

const cwd = mkdtempSync(join(tmpdir(), 'kobe-user-file-'))
afterAll(() => rmSync(cwd, { recursive: true }))
const file = (text: string) => ({ name: 'f', text })

/** Everything that the user gets to read. */
async function complaint(read: () => unknown): Promise<string> {
  try {
    await read()
  } catch (error) {
    expect(error).toMatchObject({ code: 'config' })
    const { message, why } = error as { message: string; why?: string }
    return [message, why].filter(Boolean).join(' | ')
  }
  return 'accepted'
}

describe('readUserFile', () => {
  const text = 'name: Zoë\r\nsize: 2\r\n'
  it.each([
    ['UTF-8', Buffer.from(text)],
    ['UTF-8 with a mark', Buffer.from(`\ufeff${text}`)],
    ['UTF-16LE', Buffer.from(`\ufeff${text}`, 'utf16le')],
    ['UTF-16BE', Buffer.from(`\ufeff${text}`, 'utf16le').swap16()],
    ['UTF-16LE without a mark', Buffer.from(text, 'utf16le')],
    ['Latin-1', Buffer.from(text, 'latin1')],
  ])('reads %s, and can write the same bytes again', (_, bytes) => {
    writeFileSync(join(cwd, 'f'), bytes)
    expect(readUserFile('f', { cwd }).text).toBe('name: Zoë\nsize: 2\n')
    expect(decodeText(bytes).encode(text)).toEqual(bytes)
  })

  it('reads a file up to the limit, and names the file and the limit above it', async () => {
    const read = () => readUserFile('f', { flag: '--ca', cwd })
    writeFileSync(join(cwd, 'f'), 'x'.repeat(16 << 20))
    expect(read().text).toHaveLength(16 << 20)
    appendFileSync(join(cwd, 'f'), 'x')
    expect(await complaint(read)).toBe('--ca f is larger than the limit of 16 MiB')
  })

  it('names the option of a file that cannot be read', async () => {
    expect(await complaint(() => readUserFile('no', { flag: '--ca', cwd }))).toMatch(
      /^--ca no cannot be read \| ENOENT/,
    )
  })

  it('does not quote a token that was given in place of its file', async () => {
    expect(await complaint(() => readUserFile('0123456789abcdef0123', { flag: '--token-file', cwd }))).toBe(
      '--token-file (not shown, because it looks like a secret) cannot be read | ENOENT',
    )
  })
})

describe('a mistake is reported with its line and without the content', () => {
  const json = (text: string) => () => parseConfig('f', parseJson(file(text)))
  const toml = (text: string) => async () => parseConfig('f', await parseToml(file(text)))
  const yaml = (text: string) => () => parseYaml(file(text))
  const [pem = ''] = rootCertificates
  it.each([
    [json('{\n"a": true,\n"token": secret,\n"b": 1\n}'), 'f cannot be parsed | line 3: this is not valid JSON'],
    [json('{\n"a": "secret"\n"b": 1\n}'), 'line 3: this is not valid JSON'],
    [json('{\n"a": "secret"\n'), 'line 2: this is not valid JSON'],
    [json(' \n'), 'f is empty'],
    [json('["secret"]'), 'f does not contain an object'],
    [json('{\n"targets": ["secret"]}'), 'f, line 2: targets must map names to targets'],
    [
      json('{"targets": {"a": {"endpoint": "e", "token": "secret"},\n"b": {"endpoint": "e",\n"token": 12345}}}'),
      'f, line 3: targets.b.token must be a string',
    ],
    [toml('[targets.a]\nendpoint = "e"\ntoken = secret\n'), 'f cannot be parsed | line 3: '],
    [toml('\n[targets.a]\ntoken = "secret"\n'), 'f, line 2: targets.a has no endpoint'],
    [toml('current_target = 1\n'), 'f, line 1: current_target must be a string'],
    [yaml('a: 1\ntoken: secret: x\n'), 'f cannot be parsed | line 2: '],
    [yaml('a: 1\na: secret\n'), 'line 2: Map keys must be unique'],
    [yaml('a: 1\nb: *secret\n'), 'line 2: an alias'],
    [yaml('a: 1\n---\nb: secret\n'), 'f contains more than one document | another one starts at line 2'],
    [() => parseCertificates(file('')), 'f is empty'],
    [() => parseCertificates(file('secret')), 'f has no PEM certificate'],
    [() => parseCertificates(file(`# CA\n${pem.slice(0, 200)}`)), 'line 2: the certificate that starts here'],
    [() => parseToken(file('secret\nsecret')), 'invalid characters | it comes from f'],
  ])('case %#', async (read, expected) => {
    const said = await complaint(read)
    expect(said).toContain(expected)
    expect(said).not.toContain('secret')
  })

  it('finds a YAML field, or the nearest one above it', async () => {
    const { value, mistake } = await parseYaml(file('---\n# empty\n---\nspec:\n  groups:\n  - a: 1\n  - b: 2\n---\n'))
    expect(value).toEqual({ spec: { groups: [{ a: 1 }, { b: 2 }] } })
    expect(mistake(['spec', 'groups', 1, 'b'], 'is unknown').message).toBe('f, line 7: spec.groups.1.b is unknown')
    expect(mistake(['spec', 'size'], 'is missing').message).toBe('f, line 4: spec.size is missing')
  })

  it('keeps only the certificates of a PEM file, also indented ones', () => {
    const text = `-----BEGIN PRIVATE KEY-----\nAA\n-----END PRIVATE KEY-----\n${pem.replaceAll('\n', '\n    ')}`
    expect(parseCertificates(file(text))).toBe(`${pem.trim()}\n`)
  })
})
