/** The shop's server. It owns the prices and Order Saga's token, which the browser never sees. */
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { OrderSaga, verifyWebhook } from '@order-saga/client';
import { CURRENCY, MAX_QUANTITY, priceCart, PRODUCTS } from './catalog.js';

const { env } = process;
const port = Number(env.SHOP_PORT || 4000);
/** A browser keeps the bag for each origin, so the bank must send the customer back to the same one. */
const ORIGINS = [`http://127.0.0.1:${port}`, `http://localhost:${port}`];
const shop = new OrderSaga({
  url: env.ORDER_SAGA_URL,
  token: env.ORDER_SAGA_TOKEN,
  timeoutMs: 20_000,
});

/** Stripe rejects a ConfirmationToken unless the Payment Element's options agree with the PaymentIntent. */
const stripe = env.STRIPE_PUBLISHABLE_KEY && {
  publishableKey: env.STRIPE_PUBLISHABLE_KEY,
  options: {
    // What Order Saga allows for an order without a returnUrl.
    allowedPaymentMethodTypes: ['card', 'link'],
    ...(env.PAYMENT_CAPTURE === 'manual' && { captureMethod: 'manual' }),
  },
};

const PAUSED = 'We are not taking orders right now. Your bag is saved, so please try again later.';

/** The orders that the warehouse packs. A real shop keeps them in its database. */
const parcels = new Set();

/** Places the order, or reports the one that this key has already placed. */
async function checkout({ key, cart, total, paymentMethod, isOld }, { origin }) {
  if (typeof key !== 'string' || !/^[\da-f-]{36}$/.test(key) || !paymentMethod)
    return rejected('A checkout needs a UUID as its key, and a payment method.');
  const priced = priceCart(cart);
  const objection = objectionTo({ total, isOld }, priced);
  // This key may have placed its order earlier, before the catalog changed.
  if (objection) return (await placedWith(key)) ?? rejected(objection);
  // Stripe.js shows 3-D Secure on the page. The demo's bank is another page, which needs the way back.
  const order = {
    userId: 'guest',
    ...priced,
    paymentMethod,
    ...(!stripe && { returnUrl: `${ORIGINS.includes(origin) ? origin : ORIGINS[0]}/` }),
  };
  try {
    const result = await shop.orders.place(order, { idempotencyKey: key, waitSeconds: 3 });
    // An order with a next action has not failed, and reading it would cost a second read at Stripe.
    if (result.status !== 'processing' || result.nextAction)
      return { ...result, amount: priced.amount };
    return await resultOf(result);
  } catch (error) {
    if (error.type === 'duplicate-order') return resultOf(error);
    // This key has placed an order with another card, bag or price, or the response has expired.
    const isTaken = ['idempotency-key-reused', 'idempotency-key-expired'].includes(error.type);
    const earlier = isTaken && (await placedWith(key));
    if (earlier) return earlier;
    // After any other error an order may exist, so the page must keep its key.
    const isRejected = ['validation-failed', 'card-data-refused', 'orders-paused'].includes(
      error.type,
    );
    if (!isRejected || error.outcomeUnknown) throw error;
    return rejected(error.type === 'orders-paused' ? PAUSED : error.message);
  }
}

/** Why an attempt may not place an order now. The customer pays only a total that the page has shown. */
function objectionTo({ total, isOld }, priced) {
  if (isOld) return 'Your earlier attempt never reached us. Nothing was charged.';
  if (!priced) return 'We cannot sell what was in this bag. Check it, and pay again.';
  if (!Number.isInteger(total)) return 'A checkout needs the total that the page shows, in cents.';
  if (total !== priced.amount)
    return 'Our prices have changed. Check the new total, and pay again.';
  return undefined;
}

const rejected = (detail) => ({ status: 'rejected', detail });

/** Reports the order of a key, if it has one. `q` also matches a user or a reference, which are no secret. */
async function placedWith(key) {
  const { orders } = await shop.orders.page({ q: key });
  const order = orders.find(({ userId, reference }) => userId !== key && reference !== key);
  return order && resultOf(order);
}

/**
 * An order stays open until its refund is paid, which can take days. But once it compensates, it can no longer be
 * confirmed, so the customer need not wait.
 */
async function resultOf({ orderId }) {
  const { status, amount, reason, nextAction, failure } = await shop.orders.get(orderId);
  if (status === 'compensating' || status === 'needs_attention')
    return { status: 'failed', orderId, reason, ...failure };
  return { status, orderId, amount, reason, ...(nextAction && { nextAction }), ...failure };
}

/** An order names the SKUs that were short, but not how many units are left. A real shop asks its own stock. */
async function withUnitsLeft(result) {
  if (!result.skus) return result;
  const headers = { authorization: `Bearer ${env.INVENTORY_TOKEN}` };
  const left = {};
  for (const sku of result.skus) {
    const url = `${env.INVENTORY_URL}/stock/${encodeURIComponent(sku)}`;
    // The outcome matters more than this detail.
    left[sku] = await fetch(url, { headers, signal: AbortSignal.timeout(2_000) })
      .then(async (response) => (await response.json()).available)
      .catch(() => undefined);
  }
  return { ...result, left };
}

/** Only whoever has the order's key can cancel it. */
async function cancel(attempt, headers) {
  const { status, orderId } = await checkout(attempt, headers);
  if (status === 'processing') await shop.orders.cancel(orderId);
  return {};
}

/** Fulfil orders here and not in `checkout`, because the customer may close the page before the order ends. */
async function webhook(body, headers) {
  const { type, data } = await verifyWebhook(body, headers, env.WEBHOOK_SECRET);
  // An event can arrive twice.
  if (type !== 'order.confirmed' || parcels.has(data.orderId)) return {};
  // It can also be days old, and the order may have been refunded since.
  const order = await shop.orders.get(data.orderId);
  if (unitsToShip(order).length > 0 && !parcels.has(order.orderId)) {
    parcels.add(order.orderId);
    console.log(`Packing ${order.orderId}: ${order.description}`);
  }
  return {};
}

/** The units that have not been returned, or none if the order is disputed, has a rejected return, or is all refunded or owed. */
function unitsToShip(order) {
  const { amount, amountRefunded, amountPending = 0, failedRefunds = [], dispute } = order;
  const owed = failedRefunds.reduce((sum, { amountOwed }) => sum + amountOwed, 0);
  const isRefunded = amountRefunded + amountPending + owed >= amount;
  const isDisputed = dispute && !['won', 'prevented', 'warning_closed'].includes(dispute.status);
  return isRefunded || isDisputed || order.rejectedReturns ? [] : order.returnable;
}

const ROUTES = {
  'GET /api/shop': () => ({
    products: PRODUCTS,
    currency: CURRENCY,
    maxQuantity: MAX_QUANTITY,
    stripe,
  }),
  'POST /api/checkout': (body, headers) => checkout(parse(body), headers).then(withUnitsLeft),
  'POST /api/cancel': (body, headers) => cancel(parse(body), headers),
  'POST /api/parcel': (body) => ({ isPacking: parcels.has(parse(body).orderId) }),
  'POST /webhook': webhook,
};
const TYPES = { html: 'text/html', css: 'text/css', js: 'text/javascript', svg: 'image/svg+xml' };

const parse = (body) => JSON.parse(body) ?? {};

async function readBody(request) {
  let body = '';
  for await (const chunk of request.setEncoding('utf8')) {
    body += chunk;
    if (body.length > 100_000) throw new SyntaxError('The body is too long.');
  }
  return body;
}

async function respond(request) {
  const [path] = request.url.split('?');
  const route = ROUTES[`${request.method} ${path}`];
  if (route) {
    const result = await route(await readBody(request), request.headers);
    return [200, 'application/json', JSON.stringify(result)];
  }
  const [, name, type] =
    /^\/(\w+\.(html|css|js|svg))$/.exec(path === '/' ? '/index.html' : path) ?? [];
  const file = name && (await readFile(new URL(`public/${name}`, import.meta.url)).catch(() => ''));
  return file ? [200, TYPES[type], file] : [404, 'text/plain', 'Not found.'];
}

createServer(async (request, response) => {
  const [status, type, body] = await respond(request).catch((error) => {
    if (error instanceof SyntaxError || error.type === 'signature-invalid')
      return [400, 'text/plain', error.message];
    console.error(error.message);
    return [503, 'text/plain', 'Send the same request again.'];
  });
  response
    .writeHead(status, { 'content-type': `${type}; charset=utf-8`, 'cache-control': 'no-store' })
    .end(body);
}).listen(port, '127.0.0.1', () => console.log(`The shop is open at ${ORIGINS[0]}/`));
