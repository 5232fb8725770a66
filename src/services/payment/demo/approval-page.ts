import { formatMoney } from '../../../domain/money.ts';
import type { ChargeDetails } from '../payments.ts';

const HEADINGS: Readonly<Record<ChargeDetails['state'], string>> = {
  pending: 'Approve this payment?',
  authorized: 'Payment approved',
  charged: 'Payment approved',
  declined: 'Payment declined',
  voided: 'Payment cancelled',
  refunded: 'Payment refunded',
};

const FORM = `<form method="post">
      <button name="result" value="approve">Approve</button>
      <button name="result" value="decline">Decline</button>
    </form>`;

export function approvalPage(
  { state, orderId, amount, currency }: ChargeDetails,
  shopUrl: string | undefined,
): string {
  const exit = shopUrl
    ? `<a href="${escapeHtml(shopUrl)}">Return to the shop</a>`
    : 'You can close this page.';
  const price = currency === null ? String(amount) : formatMoney(amount, currency);
  return `<!doctype html>
<html lang="en">
  <meta charset="utf-8">
  <meta name="viewport" content="width=device-width, initial-scale=1">
  <title>${HEADINGS[state]}</title>
  <style>
    :root { color-scheme: light dark; font: 1rem/1.5 system-ui, sans-serif; }
    main { max-width: 28rem; margin: 15vh auto 0; padding: 0 1rem; overflow-wrap: anywhere; }
    button { font: inherit; padding: 0.6rem 1.5rem; margin-right: 0.5rem; }
  </style>
  <main>
    <h1>${HEADINGS[state]}</h1>
    <p><strong>${escapeHtml(price)}</strong> for order ${escapeHtml(orderId)}</p>
    ${state === 'pending' ? FORM : `<p>${exit}</p>`}
    <p><small>This is the demo payment service. No real money moves.</small></p>
  </main>
</html>
`;
}

const escapeHtml = (text: string): string =>
  text.replaceAll(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
