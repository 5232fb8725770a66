/** The page: the shelf, the bag and the messages. checkout.js has the retry rules. */
import { beginAttempt, finish, forgetAttempt, pause, savedAttempt, send } from './checkout.js';
import { demoPayments, stripePayments } from './payments.js';

const $ = (selector, root = document) => root.querySelector(selector);
const { products, currency, maxQuantity, stripe } = await (await fetch('/api/shop')).json();
const dollars = new Intl.NumberFormat('en-US', { style: 'currency', currency });
const money = (cents) => dollars.format(cents / 100);

let cart = JSON.parse(sessionStorage.getItem('cart')) ?? {};
const soldOut = new Set();
let payments;
/** What the customer must do for a pending payment, such as 3-D Secure. */
let nextAction;
/** Set by a click on Pay. After a reload or the Back button, the customer decides whether to go to the bank. */
let actsAtOnce = false;

const total = () => products.reduce((sum, { sku, price }) => sum + price * (cart[sku] ?? 0), 0);

const views = products.map((product) => {
  const { sku, name, note, price } = product;
  const [card, line] = ['#product', '#line'].map((id) =>
    $(id).content.firstElementChild.cloneNode(true),
  );
  $('use', card).setAttribute('href', `/products.svg#${sku}`);
  $('h2', card).textContent = name;
  $('.note', card).textContent = note;
  $('.price', card).textContent = money(price);
  $('button', card).onclick = () => change(sku, 1);
  $('button', line).onclick = () => change(sku, -1);
  $('button', line).ariaLabel = `Remove one ${name}`;
  $('#products').append(card);
  $('#lines').append(line);
  return { ...product, card, line };
});

function change(sku, by) {
  cart[sku] = (cart[sku] ?? 0) + by;
  if (cart[sku] === 0) delete cart[sku];
  say();
  render();
}

function render() {
  sessionStorage.setItem('cart', JSON.stringify(cart));
  const isPaying = savedAttempt() !== null;
  for (const { sku, name, price, card, line } of views) {
    const quantity = cart[sku] ?? 0;
    const add = $('button', card);
    add.textContent = soldOut.has(sku) ? 'Sold out' : 'Add to bag';
    add.ariaLabel = `${add.textContent}: ${name}`;
    add.disabled = isPaying || soldOut.has(sku) || quantity === maxQuantity;
    line.hidden = quantity === 0;
    $('.name', line).textContent = `${quantity} × ${name}`;
    $('.price', line).textContent = money(price * quantity);
    $('button', line).disabled = isPaying;
  }
  $('#count').textContent = Object.values(cart).reduce((sum, quantity) => sum + quantity, 0);
  $('#empty').hidden = total() > 0;
  $('#total').textContent = money(total());
  $('#form').hidden = nextAction !== undefined;
  $('#approval').hidden = nextAction === undefined;
  $('#payment').disabled = isPaying;
  // It stays enabled during a payment, to show that a second click is harmless.
  $('#pay').disabled = total() === 0 || payments === undefined;
  $('#pay').textContent = isPaying ? 'Paying…' : total() > 0 ? `Pay ${money(total())}` : 'Pay';
  if (total() > 0) payments?.setAmount(total());
}

function say(tone, ...lines) {
  const status = $('#status');
  // A screen reader would announce the same text again.
  if (status.textContent === lines.join('')) return;
  status.dataset.tone = tone;
  const paragraph = (textContent) => Object.assign(document.createElement('p'), { textContent });
  status.replaceChildren(...lines.map(paragraph));
  if (lines.length > 0) status.scrollIntoView({ block: 'nearest' });
}

async function pay(attempt) {
  say('wait', 'Placing your order…');
  render();
  const result = await finish(attempt, showWait);
  if (result === undefined) return;
  forgetAttempt();
  nextAction = undefined;
  if (result.status === 'confirmed') void showReceipt(result.orderId);
  else showFailure(result);
  render();
}

async function showWait(result) {
  nextAction = result.nextAction ?? undefined;
  if (nextAction) say('wait', 'Your bank needs your approval', 'Nothing is charged until then.');
  else say('wait', 'Still working on your order', 'You can reload. You will not pay twice.');
  render();
  if (!nextAction || !actsAtOnce) return;
  actsAtOnce = false;
  await payments.act(nextAction);
}

async function showReceipt(orderId) {
  const receipt = [`Thank you! You paid ${money(total())}.`, orderId];
  cart = {};
  say('good', ...receipt, 'Waiting for the warehouse…');
  const isShown = () => $('#status').textContent.includes(orderId);
  while (isShown()) {
    const { isPacking } = await send('/api/parcel', { orderId });
    if (isPacking && isShown())
      return say('good', ...receipt, 'Webhook verified. We are packing your order.');
    await pause(1000);
  }
}

function showFailure({ status, reason, declineCode, skus = [], detail }) {
  if (status === 'rejected') return say('bad', 'We could not place your order', detail);
  // A failed order is still returning the money, and a resolved one has left that to an operator.
  const isOwed = status === 'failed' || reason === 'resolved-by-operator';
  const payment = (settled) => (isOwed ? 'Any payment is on its way back to you.' : settled);
  if (reason === 'payment-declined') {
    const why = {
      insufficient_funds: 'The card has insufficient funds.',
      authentication_failed: 'Your bank did not get your approval.',
      payment_intent_authentication_failure: 'Your bank did not get your approval.',
    }[declineCode];
    const text = why ?? payment('Nothing was charged.');
    return say('bad', 'Your card was declined', `${text} Try another card.`);
  }
  if (reason !== 'out-of-stock') {
    const text = payment('Nothing stays charged.');
    return say('bad', 'Your order was cancelled', `${text} You can try again.`);
  }
  const gone = products.filter(({ sku }) => skus.includes(sku));
  for (const { sku } of gone) {
    // With a larger quantity, some may be left.
    if (cart[sku] === 1) soldOut.add(sku);
    delete cart[sku];
  }
  const names = gone.map(({ name }) => name).join(', ') || 'an item';
  const text = payment('Your payment was returned.');
  say('bad', `Out of stock: ${names}`, `${text} Check your bag, and pay again.`);
}

$('#form').onsubmit = async (event) => {
  event.preventDefault();
  try {
    actsAtOnce = true;
    await pay(savedAttempt() ?? (await newAttempt()));
  } catch (error) {
    say('bad', error.message);
  }
};

/** Two clicks share one wait for the payment method. Otherwise the slower one could start after the order has ended. */
let collecting;
const newAttempt = () =>
  (collecting ??= payments
    .collect()
    .then((paymentMethod) => beginAttempt(cart, paymentMethod))
    .finally(() => (collecting = undefined)));

// The first click of a double click may have ended already, and a sold-out item has then changed the bag.
$('#pay').onclick = (event) => {
  if (event.detail > 1 && !savedAttempt()) event.preventDefault();
};
$('#approve').onclick = () => payments.act(nextAction);
$('#cancel').onclick = () => send('/api/cancel', savedAttempt());

history.replaceState(null, '', '/');
render();
try {
  // The Payment Element needs an amount, also for an empty bag.
  const amount = total() || products[0].price;
  payments = stripe ? await stripePayments(stripe, currency, amount) : demoPayments();
} catch (error) {
  say('bad', error.message);
}
render();
if (savedAttempt()) await pay(savedAttempt());
