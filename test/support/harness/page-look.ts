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
