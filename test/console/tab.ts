import assert from 'node:assert/strict';
import type { Browser, BrowserContextOptions, Locator, Page } from 'playwright-core';
import { heal } from '../support/heal.ts';
import { startStack } from '../support/stack.ts';
import type { RunningStack } from '../support/stack.ts';
import { startBrowser } from './browser.ts';

const SETTINGS = {
  API_KEYS: 'demo:demo-token,other:other-token,demo:proxied-token',
  OPERATOR_KEYS: 'ops:ops-token',
  SPLIT_ROLES: 'off',
};

export interface Tab {
  readonly stack: RunningStack;
  readonly page: Page;
  /** The address of the stack's API. */
  readonly url: string;
  readonly main: () => Locator;
  readonly button: (name: string) => Locator;
}

/**
 * Starts a stack for a `describe`, which may leave orders stuck in it, and gives each test a new tab. An error in the
 * page fails the test.
 */
export function useTab(
  options: BrowserContextOptions = {},
  start = () => startStack(SETTINGS),
): Tab {
  let stack: RunningStack;
  let browser: Browser;
  let page: Page;
  const errors: Error[] = [];
  before(async function () {
    this.timeout(180_000); // builds, downloads and starts on a fresh machine
    [stack, browser] = await Promise.all([start(), startBrowser()]);
  });
  beforeEach(async function () {
    const context = await browser.newContext({
      viewport: { width: 1280, height: 800 },
      ...options,
    });
    page = await context.newPage();
    page.setDefaultTimeout(this.timeout());
    page.on('pageerror', (error) => errors.push(error));
  });
  afterEach(async () => {
    await page.context().close();
    await heal(stack);
    assert.deepEqual(errors.splice(0), []);
  });
  after(() => browser.close());
  return {
    get stack() {
      return stack;
    },
    get page() {
      return page;
    },
    get url() {
      return `http://127.0.0.1:${stack.env['PORT'] ?? ''}`;
    },
    main: () => page.getByRole('main'),
    button: (name) => page.getByRole('button', { name, exact: true }),
  };
}
