import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { Route } from 'playwright-core';
import { command } from '../cli/command.ts';
import { checkPage, sees } from './page.ts';
import { useTab } from './tab.ts';

describe('signing in to the console', () => {
  const tab = useTab();
  const field = (kind: 'Tenant' | 'Operator') => tab.page.getByLabel(`${kind} token`);
  const fields = () => Promise.all([field('Tenant').inputValue(), field('Operator').inputValue()]);

  /** Pastes as a person does, without clearing the field first. */
  async function paste(kind: 'Tenant' | 'Operator', token: string): Promise<void> {
    await field(kind).click();
    await tab.page.keyboard.insertText(token);
    await tab.button('Save tokens').click();
  }

  async function addOperator(): Promise<{ readonly name: string; readonly token: string }> {
    const name = `op-${randomUUID().slice(0, 8)}`;
    const { out } = await command(tab.stack.env, ['clients', 'add', name, '--operator']);
    return { name, token: out.trim() };
  }

  describe('where the demo tokens do not work', () => {
    beforeEach(async () => {
      await tab.page.setExtraHTTPHeaders({ via: '1.1 proxy' });
      await tab.page.goto(tab.url);
    });

    it('has empty fields, and signs out without a trace of the token', async () => {
      assert.deepEqual(await fields(), ['', '']);
      await checkPage(tab.page, 'sign-in');
      await paste('Tenant', 'proxied-token');
      await tab.page.getByRole('link', { name: 'Playground' }).click();
      await tab.button('Place order').click();
      await sees(tab.main(), 'Order confirmed');

      await tab.button('Sign out').click();

      await sees(tab.main(), 'Sign in');
      assert.deepEqual(await fields(), ['', '']);
      const stored = await tab.page.evaluate<string>('JSON.stringify(sessionStorage)');
      assert.doesNotMatch(stored, /proxied-token/);
    });

    it('stores nothing when a response arrives after the sign-out', async () => {
      await paste('Tenant', 'proxied-token');
      await tab.page.getByRole('link', { name: 'Playground' }).click();
      const held = new Promise<Route>((resolve) => {
        void tab.page.route('**/orders', resolve, { times: 1 });
      });
      await tab.button('Place order').click();
      const request = await held;
      await tab.button('Sign out').click();

      await request.continue();

      await tab.page.waitForURL(/ORD-/);
      const stored = await tab.page.evaluate<string>('JSON.stringify(sessionStorage)');
      assert.doesNotMatch(stored, /proxied-token/);
    });

    it('reports any rejected token, and empties its field', async () => {
      await paste('Operator', 'ops-token');

      await sees(tab.page.getByRole('alert'), 'rejected the operator token');
      assert.deepEqual(await fields(), ['', '']);
    });

    it('returns to the form when the token is revoked', async () => {
      const { name, token } = await addOperator();
      await paste('Operator', token);
      await tab.page.getByRole('searchbox').waitFor();

      await command(tab.stack.env, ['clients', 'revoke', name, '--operator']);

      await sees(tab.main(), 'Sign in', 'rejected the operator token');
      assert.deepEqual(await fields(), ['', '']);
      assert.equal(await tab.page.getByRole('navigation').count(), 0);
    });
  });

  describe('on the demo', () => {
    beforeEach(() => tab.page.goto(tab.url));

    it('stays signed out over a reload, and offers the demo tokens', async () => {
      await tab.page.setViewportSize({ width: 360, height: 800 });
      await sees(tab.page.getByRole('banner'), 'no money moves', 'Sign out');
      await checkPage(tab.page, 'signed-in-360');
      await tab.button('Sign out').click();
      await tab.page.reload();

      await sees(tab.main(), 'Sign in');
      assert.deepEqual(await fields(), ['demo-token', 'ops-token']);
    });

    it('replaces a token by a pasted one, and shows the form if one of two is revoked', async () => {
      const { name, token } = await addOperator();
      await tab.button('Tokens').click();
      await paste('Operator', token);
      await sees(tab.page.getByRole('banner'), `Operator ${name}`);

      await command(tab.stack.env, ['clients', 'revoke', name, '--operator']);

      await sees(tab.page.getByRole('alert'), 'rejected the operator token');
      assert.deepEqual(await fields(), ['demo-token', '']);
    });
  });
});
