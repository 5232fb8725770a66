import assert from 'node:assert/strict';
import { request as forward } from 'node:http';
import type { Browser, Page } from 'playwright-core';
import { startServer } from '../support/local-server.ts';
import type { LocalServer } from '../support/local-server.ts';
import { sharedStack } from '../support/stack.ts';
import { startBrowser } from './browser.ts';

const PREFIX = '/shop';

for (const setting of ['PUBLIC_URL', 'X-Forwarded-Prefix'] as const) {
  describe(`the pages behind a proxy that strips ${PREFIX}, with ${setting}`, () => {
    let proxy: LocalServer;
    let browser: Browser;
    let page: Page;
    let failures: string[];

    before(async function () {
      this.timeout(180_000); // builds, downloads and starts on a fresh machine
      proxy = await startServer((request, response) => {
        const { url = '', method } = request;
        if (!url.startsWith(PREFIX)) return void response.writeHead(404).end();
        const added = setting === 'PUBLIC_URL' ? {} : { 'x-forwarded-prefix': PREFIX };
        const options = { method, headers: { ...request.headers, ...added } };
        const upstream = forward(api + url.slice(PREFIX.length), options, (reply) => {
          reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers));
        });
        request.pipe(upstream.on('error', () => response.destroy()));
      });
      const stack = await sharedStack();
      const api: string = await stack.startApi(
        setting === 'PUBLIC_URL'
          ? { PUBLIC_URL: proxy.url + PREFIX }
          : { TRUST_PROXY: '127.0.0.1' },
      );
      browser = await startBrowser();
    });
    beforeEach(async () => {
      failures = [];
      page = await browser.newPage();
      const tokens = JSON.stringify({ tenant: 'proxied-token', operator: '' });
      await page.addInitScript(`sessionStorage.setItem('order-desk-tokens', '${tokens}')`);
      page.on('pageerror', ({ message }) => failures.push(message));
      page.on('response', (response) => {
        if (response.status() >= 400) failures.push(`${response.status()} ${response.url()}`);
      });
    });
    afterEach(async () => {
      await page.close();
      assert.deepEqual(failures, []);
    });
    after(async () => {
      await browser.close();
      proxy.close();
    });

    for (const path of [PREFIX, `${PREFIX}/`]) {
      it(`the console at ${path} places an order, links to it and links to the reference`, async () => {
        await page.goto(proxy.url + path);

        await page.getByRole('link', { name: 'Playground' }).click();
        await page.getByRole('button', { name: 'Place order' }).click();
        await page.getByText('charge 4500').waitFor();
        const orderId = /ORD-\w+/.exec(page.url())?.[0] ?? '';
        await page.getByRole('link', { name: 'Orders' }).click();
        await page.getByRole('link', { name: orderId.slice(-8) }).click();
        await page.reload();
        await page.getByText('Order confirmed').waitFor();

        assert.equal(page.url(), `${proxy.url}${path}#${orderId}`);
        const link = await page.getByRole('link', { name: 'API reference' }).getAttribute('href');
        assert.equal(link, `${proxy.url}${PREFIX}/docs`);
      });
    }

    for (const path of ['/docs', '/docs/static/index.html']) {
      it(`the reference at ${path} calls the API`, async function () {
        // Swagger UI blocks its page for seconds, and on a busy machine for longer than Playwright's default.
        page.setDefaultTimeout(this.timeout());
        await page.goto(proxy.url + PREFIX + path);
        await page.getByText('/healthz').first().click();
        await page.getByRole('button', { name: 'Try it out' }).click();

        const [response] = await Promise.all([
          page.waitForResponse(/healthz$/),
          page.getByRole('button', { name: 'Execute' }).click(),
        ]);

        assert.deepEqual(
          [response.status(), response.url()],
          [200, `${proxy.url}${PREFIX}/healthz`],
        );
      });
    }
  });
}
