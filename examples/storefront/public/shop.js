/** The page: the shelf, the bag and the messages. checkout.js has the retry rules. */
import {
  beginAttempt,
  finish,
  forgetOldOutcome,
  pause,
  saveCart,
  savedAttempt,
  savedBag,
  savedOutcome,
  savedTooMany,
  send,
} from './checkout.js';
import { explainFailure } from './failures.js';
import { demoPayments, stripePayments } from './payments.js';

const $ = (selector, root = document) => root.querySelector(selector);
const { products, currency, maxQuantity, stripe } = await loadShop();
const dollars = new Intl.NumberFormat('en-US', { style: 'currency', currency });
const money = (cents) => dollars.format(cents / 100);

forgetOldOutcome();
// The demo's bank adds this to the order's returnUrl. Never look an order up by it: it may be another customer's.
const hasReturned = new URLSearchParams(location.search).has('orderId');
history.replaceState(null, '', '/');

/** The bag and the total that the page shows. Pay sends these, and the server refuses any total but its own. */
let shown;
let payments;
/** Defined while the page waits for the payment method. */
let collecting;
/** What the customer must do for a pending payment, such as 3-D Secure. */
let nextAction;
/** Set by a click on Pay. After a reload or the Back button, the customer decides whether to go to the bank. */
let actsAtOnce = false;
let isCancelling = false;

/** A bag may be older than the catalog. */
const savedCart = () =>
  Object.fromEntries(
    Object.entries(savedBag().cart).filter(([sku]) => products.some((one) => one.sku === sku)),
  );
const totalOf = (cart) =>
  products.reduce((sum, { sku, price }) => sum + price * (cart[sku] ?? 0), 0);
const isShort = (sku) => savedCart()[sku] >= savedTooMany()[sku];

async function loadShop() {
  for (let round = 0; ; round++) {
    const { error, ...shop } = await send('/api/shop');
    $('#load-error').textContent = error ? `We could not load the shop. ${error} Retrying…` : '';
    if (!error) return shop;
    await pause(round);
  }
}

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
  const cart = savedCart();
  cart[sku] = (cart[sku] ?? 0) + by;
  if (cart[sku] <= 0) delete cart[sku];
  try {
    saveCart(cart);
    say();
  } catch (error) {
    say('bad', error.message);
  }
  render();
}

function render() {
  const cart = savedCart();
  const isPaying = savedAttempt() !== null || collecting !== undefined;
  // An attempt keeps its total, also if the prices have changed since.
  const total = savedAttempt()?.total ?? totalOf(cart);
  const tooMany = savedTooMany();
  shown = { bag: savedBag(), cart, total };
  for (const { sku, name, price, card, line } of views) {
    const quantity = cart[sku] ?? 0;
    const isSoldOut = tooMany[sku] === 1;
    const add = $('button', card);
    add.textContent = isSoldOut ? 'Sold out' : 'Add to bag';
    add.ariaLabel = `${add.textContent}: ${name}`;
    add.disabled = isPaying || isSoldOut || quantity === maxQuantity;
    line.hidden = quantity === 0;
    $('.name', line).textContent = `${quantity} × ${name}`;
    $('.stock', line).textContent = isSoldOut ? 'Sold out' : `Fewer than ${tooMany[sku]} left`;
    $('.stock', line).hidden = !isShort(sku);
    $('.price', line).textContent = money(price * quantity);
    $('.price', line).hidden = total !== totalOf(cart);
    $('button', line).disabled = isPaying;
  }
  $('#count').textContent = Object.values(cart).reduce((sum, quantity) => sum + quantity, 0);
  $('#checkout').hidden = false;
  $('#empty').hidden = total > 0;
  $('#total').textContent = money(total);
  $('#form').hidden = nextAction !== undefined;
  $('#payment').disabled = isPaying;
  // It stays enabled during a payment, to show that a second click is harmless.
  $('#pay').disabled = !payments || total === 0 || Object.keys(cart).some(isShort);
  $('#pay').textContent = isPaying ? 'Paying…' : total > 0 ? `Pay ${money(total)}` : 'Pay';
  $('#approval').hidden = nextAction === undefined;
  $('#approve').disabled = !payments || isCancelling;
  $('#cancel').disabled = isCancelling;
  $('#cancel').textContent = isCancelling ? 'Cancelling…' : 'Cancel the payment';
  if (total > 0) payments?.setAmount(total);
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

/** Asks for the order now, and then less and less often until it has ended. */
async function followOrder() {
  if (!(await finish(showWait))) return;
  showSaved();
  // If Pay kept the focus, a second Enter would order again before the customer has read this.
  $('#status').focus();
}

/** Shows the browser's attempt or its outcome. Another tab may have changed them. */
function showSaved() {
  if (savedAttempt()) {
    if (!nextAction) showPlacing();
    return void followOrder();
  }
  nextAction = undefined;
  actsAtOnce = false;
  isCancelling = false;
  $('#approval-error').textContent = '';
  if (savedOutcome()) showOutcome(savedOutcome());
  else say();
  render();
}

function showPlacing() {
  say('wait', 'Placing your order…');
  render();
}

function showWait(result) {
  // A poll that fails says nothing about the payment, so the customer keeps the buttons.
  if (!result.error) nextAction = result.nextAction;
  if (nextAction) say('wait', 'Your bank needs your approval', 'Nothing is charged until then.');
  else say('wait', 'Still working on your order', 'You can reload. You will not pay twice.');
  render();
  if (nextAction && actsAtOnce) void goToBank();
}

function showOutcome(outcome) {
  if (outcome.status === 'confirmed') return void showReceipt(outcome);
  say('bad', ...explainFailure(outcome, products));
  if (outcome.status === 'rejected') void reloadIfOutdated();
}

/** The bag and the outcome are saved, so the customer then sees them with the new prices. */
async function reloadIfOutdated() {
  const latest = await loadShop();
  if (JSON.stringify(latest.products) !== JSON.stringify(products)) location.reload();
}

async function showReceipt({ orderId, amount }) {
  const receipt = [`Thank you! You paid ${money(amount)}.`, orderId];
  const isShown = () => $('#status').textContent.includes(orderId);
  if (isShown()) return;
  say('good', ...receipt, 'Waiting for the warehouse…');
  for (let round = 0; isShown(); round++) {
    const { isPacking } = await send('/api/parcel', { orderId });
    if (isPacking && isShown())
      return say('good', ...receipt, 'Webhook verified. We are packing your order.');
    await pause(round);
  }
}

async function pay(event) {
  event.preventDefault();
  try {
    if (!savedAttempt()) await newAttempt();
  } catch (error) {
    say('bad', error.message);
    return render();
  }
  actsAtOnce = true;
  showSaved();
}

/** Two clicks share one wait for the payment method. Otherwise the slower one could start after the order has ended. */
function newAttempt() {
  const offer = shown;
  collecting ??= payments
    .collect()
    .then((paymentMethod) => beginAttempt(offer, paymentMethod))
    .finally(() => (collecting = undefined));
  render();
  return collecting;
}

async function goToBank() {
  actsAtOnce = false;
  $('#approval-error').textContent = '';
  await payments.act(nextAction).catch((error) => {
    $('#approval-error').textContent = `We could not open your bank. ${error.message}`;
  });
  await followOrder();
}

async function cancel() {
  isCancelling = true;
  $('#approval-error').textContent = '';
  render();
  const { error } = await send('/api/cancel', savedAttempt());
  if (error && savedAttempt()) {
    isCancelling = false;
    $('#approval-error').textContent = `We could not cancel the payment. ${error} Try again.`;
    render();
  }
  await followOrder();
}

let clicked;

/** The first click of a double click can move another button under the pointer, such as the next line's "−". */
function ignoreStrayClick(event) {
  if (event.detail <= 1) clicked = event.target;
  if (event.target === clicked) return;
  event.preventDefault();
  event.stopPropagation();
}

document.addEventListener('click', ignoreStrayClick, { capture: true });
$('#form').onsubmit = pay;
// The first click of a double click may have been declined already.
$('#pay').onclick = (event) => {
  if (event.detail > 1 && !savedAttempt()) event.preventDefault();
};
$('#approve').onclick = goToBank;
$('#cancel').onclick = cancel;
// The customer may have approved the payment in another tab, or in the bank's app.
document.onvisibilitychange = () => document.hidden || showSaved();
window.onstorage = showSaved;

showSaved();
if (hasReturned && !savedAttempt() && !savedOutcome() && totalOf(savedCart()) === 0)
  say(
    'wait',
    'This browser does not know that order',
    'You placed it in another browser, or over an hour ago.',
  );

try {
  // The Payment Element needs an amount, also for an empty bag.
  const amount = totalOf(savedCart()) || products[0].price;
  payments = stripe ? await stripePayments(stripe, currency, amount) : demoPayments();
} catch (error) {
  $('#load-error').textContent = `${error.message} Reload the page to pay.`;
}
render();
