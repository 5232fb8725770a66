/** What the browser tests check and do on any page of the console. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { AxeBuilder } from '@axe-core/playwright';
import type { Locator, Page } from 'playwright-core';

/** A folder for screenshots. None are taken if it is not set. */
const SCREENSHOTS = process.env['CONSOLE_SCREENSHOTS'];

/** Waits until one element has all the texts. */
export async function sees(where: Locator, ...texts: readonly string[]): Promise<void> {
  await texts
    .reduce((matching, hasText) => matching.filter({ hasText }), where)
    .first()
    .waitFor();
}

/** Chooses the largest amount in the open refund dialog. */
export const fillInAll = (page: Page): Promise<void> =>
  page.getByRole('button', { name: 'Fill in all' }).click();

export async function takeScreenshot(page: Page, name: string): Promise<void> {
  if (SCREENSHOTS === undefined) return;
  await page.screenshot({ path: join(SCREENSHOTS, `${name}.png`), fullPage: true });
}

/** The page is accessible, fits its screen, and shows markup as text. */
export async function checkPage(page: Page, name: string): Promise<void> {
  await takeScreenshot(page, name);
  const { violations } = await new AxeBuilder({ page }).analyze();
  assert.deepEqual(
    violations.map(({ id, nodes }) => `${name}, ${id}: ${nodes[0]?.html ?? ''}`),
    [],
  );
  const overflow = 'document.documentElement.scrollWidth - document.documentElement.clientWidth';
  assert.equal(await page.evaluate(overflow), 0, `${name} is wider than the screen`);
  assert.equal(await page.locator('img, b').count(), 0, `${name} shows markup as elements`);
}
