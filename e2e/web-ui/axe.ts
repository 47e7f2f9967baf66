/** Accessibility checks of the web UI with axe. */
import assert from 'node:assert/strict';
import axe from 'axe-core';
import type { Page } from 'playwright-core';

const TAGS = ['wcag2a', 'wcag2aa', 'wcag21a', 'wcag21aa', 'best-practice'];
const APPEARANCES = [
  { colorScheme: 'light', width: 1280 },
  { colorScheme: 'dark', width: 360 },
] as const;
/** The brightness of the background, from 0 to 255. */
const BRIGHTNESS = 'Number(/\\d+/.exec(getComputedStyle(document.body).backgroundColor)[0])';

/**
 * Asserts that the current view has no axe violations and no horizontal overflow, in light mode on
 * a desktop and dark mode on a phone.
 */
export async function assertAccessible(page: Page, state?: string): Promise<void> {
  for (const { colorScheme, width } of APPEARANCES) {
    await page.emulateMedia({ colorScheme });
    await page.setViewportSize({ width, height: 740 });
    const what = `${colorScheme} ${state}`;
    assert.deepEqual(await violations(page), [], what);
    assert.equal(await page.evaluate('document.documentElement.scrollWidth'), width, what);
    assert.equal(Number(await page.evaluate(BRIGHTNESS)) > 128, colorScheme === 'light', what);
  }
}

/** The axe violations, as rule and element. */
async function violations(page: Page): Promise<string[]> {
  if (await page.evaluate('globalThis.axe === undefined'))
    await page.addScriptTag({ content: axe.source });
  const found = await page.evaluate(
    `axe.run(document, { runOnly: ${JSON.stringify(TAGS)} }).then(({ violations }) =>
      violations.flatMap(({ id, nodes }) => nodes.map(({ target }) => id + ' at ' + target)))`,
  );
  return found as string[];
}
