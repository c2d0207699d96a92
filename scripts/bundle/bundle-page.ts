/** Builds the web page into one HTML document, with its script and its styles inside. */
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { isAbsolute, join } from 'node:path'
import { rolldown } from 'rolldown'

/** Writes the page into `folder`. Returns the files that it was made from. */
export async function bundlePage(root: string, folder: string): Promise<string[]> {
  const source = join(root, 'src', 'page')
  await using build = await rolldown({
    input: join(source, 'main.tsx'),
    platform: 'browser',
    cwd: root,
    tsconfig: join(source, 'tsconfig.json'),
  })
  const { output } = await build.generate({ format: 'esm', minify: true, codeSplitting: false, comments: false })
  const [{ code, moduleIds }] = output
  if (/<\/script|<!--/i.test(code)) throw new Error('the script of the page holds text that would end its element')
  const template = join(source, 'index.html')
  const sheets = globSync(join(source, 'styles', '*.css')).sort()
  // A browser turns CRLF into LF before it compares the hashes of the content security policy.
  const read = (path: string) => readFileSync(path, 'utf8').replaceAll('\r\n', '\n')
  const html = read(template)
    .replace('<style></style>', () => `<style>${sheets.map(read).join('')}</style>`)
    .replace('<script type="module"></script>', () => `<script type="module">${code}</script>`)
  mkdirSync(folder, { recursive: true })
  writeFileSync(join(folder, 'page.html'), html)
  return [template, ...sheets, ...moduleIds.filter((id) => isAbsolute(id))]
}
