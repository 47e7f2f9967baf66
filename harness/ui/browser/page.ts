/** Page object for the web UI: the actions and waits that tests use. */
import type { Page } from 'playwright-core';
import { waitFor } from '../../support/wait.ts';

export type LogPage = ReturnType<typeof logPage>;

export function logPage(page: Page) {
  const until = (selector: string, hasText: string | RegExp = '') =>
    page.locator(selector, { hasText }).last().waitFor();
  /** Waits for an append from this tab, in the given state if there is one. */
  const untilAppend = (text: string, state?: string) =>
    until(state === undefined ? '#log [data-state]' : `#log [data-state="${state}"]`, text);
  /** Appends through the form. */
  const submit = async (text: string, w?: string) => {
    await page.fill('#text', text);
    if (w !== undefined) await page.selectOption('#w', w);
    await page.click('#append');
  };
  return Object.assign(page, {
    until,
    untilAppend,
    submit,
    untilMode: (mode: string) => until(`#mode[data-mode="${mode}"]`),
    /** Waits until the cluster status contains this text. */
    untilStatus: (text: string | RegExp) => until('#mode', text),
    /** Waits until a node's column header contains this text. */
    untilHeader: (id: string, text: string | RegExp) => until(`th[data-node="${id}"]`, text),
    /** Waits until a node's card in the diagram contains this text. */
    untilCard: (id: string, text: string | RegExp) => until(`[data-card="${id}"]`, text),
    /** Waits until the link from the master to a node contains this text. */
    untilLink: (id: string, text: string | RegExp) => until(`[data-link="${id}"]`, text),
    /** Waits until a message has these states on the nodes, in column order. */
    untilStates(text: string, ...states: string[]) {
      const shown = states.map(
        (state, i) => `:has(td:nth-child(${i + 4}) [data-shown="${state}"])`,
      );
      return until(`#rows tr${shown.join('')}`, text);
    },
    row: (hasText: string | RegExp) => page.locator('#rows tr:not(.space)', { hasText }),
    /** A name that ends with a digit must match exactly: "message 3" is also a part of "message 30". */
    button: (name: string | RegExp) =>
      page.getByRole('button', { name, exact: typeof name === 'string' && /\d$/.test(name) }),
    async compose(text: string, w?: string, state?: string) {
      // The master reports a blocked append before the tab has its response.
      const response = state === 'waiting' && page.waitForResponse((got) => got.status() === 202);
      await Promise.all([response, submit(text, w)]);
      await untilAppend(text, state);
    },
    /** Types into a field, and presses Enter. */
    async enter(field: string, text: string) {
      await page.fill(field, text);
      await page.press(field, 'Enter');
    },
    /**
     * Runs `act`, and waits until the page has shown this text, even briefly. A locator polls, and on a
     * busy machine misses a text that is shown for a second.
     */
    async untilShownBy(text: RegExp, act: () => Promise<void>) {
      await page.evaluate(`{
        globalThis.wasShown = false;
        new MutationObserver(() => (wasShown ||= ${text}.test(document.body.innerText)))
          .observe(document.body, { childList: true, characterData: true, subtree: true });
      }`);
      await act();
      await waitFor(`the text ${text}`, () => page.evaluate('wasShown'));
    },
    /** Opens a node's panel and returns it. */
    async openNode(id: string) {
      await page.click(`th[data-node="${id}"] button`);
      return page.locator('#panel');
    },
  });
}
