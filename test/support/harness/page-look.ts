/** Checks how a view of the web page looks. */
import { join } from 'node:path'
import { expect } from 'vitest'
import { ROOT } from '../run.ts'
import type { Tab } from './browser.ts'

/** Finds the names of nodes and members that the browser has spread over several lines. */
const BROKEN_NAMES = `(() => {
  const broken = []
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
  while (walker.nextNode())
    for (const { 0: name, index } of walker.currentNode.data.matchAll(/(worker|control|pool-ci)-\\d+/g)) {
      const range = new Range()
      range.setStart(walker.currentNode, index)
      range.setEnd(walker.currentNode, index + name.length)
      if (new Set(Array.from(range.getClientRects(), ({ top }) => top)).size > 1) broken.push(walker.currentNode.data)
    }
  return broken
})()`

/** Doubles the size of all text, as a phone's setting for large text does, and leaves the other lengths as they are. */
const DOUBLE_TEXT = `[...document.body.querySelectorAll('*')]
  .map((element) => [element, parseFloat(getComputedStyle(element).fontSize)])
  .forEach(([element, size]) => { element.style.fontSize = 2 * size + 'px' })`

/** Finds the words that are short enough for one line of a phone, but are spread over several or reach beyond its edge. */
const BROKEN_WORDS = `(() => {
  const broken = []
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)
  while (walker.nextNode())
    for (const { 0: word, index } of walker.currentNode.data.matchAll(/(?<!\\S)[\\w:]{2,10}(?!\\S)/g)) {
      const range = new Range()
      range.setStart(walker.currentNode, index)
      range.setEnd(walker.currentNode, index + word.length)
      const boxes = [...range.getClientRects()]
      if (new Set(boxes.map(({ top }) => top)).size > 1 || boxes.some(({ right }) => right > innerWidth)) broken.push(word)
    }
  return broken
})()`

/** Checks that large text keeps its words whole on a phone, and leaves a picture. It reloads the page afterwards. */
export async function lookWithLargeText({ page }: Tab, name: string): Promise<void> {
  const size = page.viewportSize()!
  await page.setViewportSize({ width: 360, height: 844 })
  await page.evaluate(DOUBLE_TEXT)
  await page.screenshot({ path: join(ROOT, '.cache', 'pictures', `${name}-large-text.png`), fullPage: true })
  const broken = await page.evaluate(BROKEN_WORDS)
  await page.setViewportSize(size)
  await page.reload()
  expect(broken).toEqual([])
}

/** Checks the view on a phone and on a desktop, and leaves a picture of each in .cache/pictures. */
export async function lookAt(tab: Tab, name: string): Promise<void> {
  expect(await tab.audit()).toEqual([])
  expect(await tab.page.locator('main').textContent()).not.toContain('`')
  // A time after `=` is a value that the user copies, and so keeps its form.
  expect(await tab.page.locator('main').textContent()).not.toMatch(/(?<!=)\d{4}-\d\d-\d\dT/)
  for (const width of [360, 1280]) {
    await tab.page.setViewportSize({ width, height: 844 })
    const path = join(ROOT, '.cache', 'pictures', `${name}-${width}.png`)
    await tab.page.screenshot({ path, fullPage: (await tab.page.getByRole('dialog').count()) === 0 })
    expect(await tab.page.evaluate(BROKEN_NAMES)).toEqual([])
  }
}
