/** Settings for the downstream services and for payments. */
import { SHOP_SETTINGS } from '../../domain/added-steps.ts';
import { readProxy } from '../downstream/service.ts';
import { readShopServices } from '../downstream/shop-services.ts';
import { HTTP } from '../config/variables.ts';
import type { Variables } from '../config/variables.ts';
import {
  API_AND_WORKER,
  integer,
  mapped,
  offByDefault,
  oneOf,
  optionalText,
  readElsewhere,
  setting,
  url,
} from './setting.ts';

/** The payment service is among them because it calls Stripe. */
const PROXY_USERS = [...API_AND_WORKER, 'payment'] as const;

const outboundProxy = {
  ...offByDefault,
  read: (from: Variables, name: string) => (from.flag(name) ? readProxy(from) : undefined),
};

export const PROXY_ADDRESSES = {
  httpsProxy: readElsewhere('HTTPS_PROXY', {
    usedBy: PROXY_USERS,
    description: 'The proxy for https addresses, such as http://proxy:3128.',
  }),
  httpProxy: readElsewhere('HTTP_PROXY', {
    usedBy: PROXY_USERS,
    description: 'The proxy for http addresses.',
  }),
  noProxy: readElsewhere('NO_PROXY', {
    usedBy: PROXY_USERS,
    description: [
      'Comma-separated hosts to call directly. It takes no subnets, and 127.0.0.1 is exempt only if you list it.',
      'If the proxy inspects TLS, set NODE_EXTRA_CA_CERTS.',
    ],
  }),
};

/** What an inventory service may offer beyond reservations and their release. */
export const INVENTORY_CAPABILITIES = ['returns'] as const;

export const DOWNSTREAM = {
  paymentUrl: setting('PAYMENT_URL', url(HTTP), {
    usedBy: API_AND_WORKER,
    description:
      'Unset: this machine, on PAYMENT_PORT. A user:password@ in the URL is sent as Basic authentication.',
    compose: 'own default',
  }),
  inventoryUrl: setting('INVENTORY_URL', url(HTTP), {
    usedBy: API_AND_WORKER,
    description: 'The same for inventory. Unset: this machine, on INVENTORY_PORT.',
    compose: 'own default',
  }),
  paymentToken: setting('PAYMENT_TOKEN', optionalText, {
    usedBy: [...API_AND_WORKER, 'payment'],
    description:
      'The bearer token that the worker sends and the bundled service requires. `npm start` generates it if HOST is not loopback.',
  }),
  inventoryToken: setting('INVENTORY_TOKEN', optionalText, {
    usedBy: [...API_AND_WORKER, 'inventory'],
    description:
      'The same for inventory. The bundled service does not start without it, unless HOST is loopback.',
    compose: 'own default',
  }),
  inventoryCapabilities: setting(
    'INVENTORY_CAPABILITIES',
    { read: (from, name) => readCapabilities(from, name, INVENTORY_CAPABILITIES) ?? [] },
    {
      // `doctor` reads it, and runs in a worker's container.
      usedBy: API_AND_WORKER,
      description:
        'What the service at INVENTORY_URL offers: none, or returns. Unset: none. `npm start` and Compose set returns for the bundled service.',
      compose: 'own default',
    },
  ),
  outboundProxy: setting('OUTBOUND_PROXY', outboundProxy, {
    usedBy: PROXY_USERS,
    description:
      'Switch: call the services through the proxy that the next three variables, or their lower-case forms, describe.',
  }),
  ...PROXY_ADDRESSES,
  faults: setting('FAULTS', offByDefault, {
    usedBy: ['api', 'payment', 'inventory'],
    description:
      'Switch: open the fault endpoints of the bundled services. `npm start` turns it on if HOST is loopback.',
  }),
};

const shopServices = { read: readShopServices };

/** These are the fields of `config.shopServices`. */
export const SHOP_STEPS = {
  check: setting(SHOP_SETTINGS.check, shopServices, {
    usedBy: API_AND_WORKER,
    description: [
      'Services that may reject an order before its payment: up to ten name=URL, separated by commas.',
      'Only open orders still call an entry name:retired=URL.',
    ],
  }),
  custom: setting(SHOP_SETTINGS.custom, shopServices, {
    usedBy: API_AND_WORKER,
    description:
      'The same for steps that follow the reservation. They are compensated, and may wait.',
  }),
};

/** What a payment service may offer beyond charges and their compensation. */
export const PAYMENT_CAPABILITIES = ['pending', 'capture', 'refunds', 'changes'] as const;

export type PaymentCapability = (typeof PAYMENT_CAPABILITIES)[number];

/** A bank debit is out of scope, and a card's authorization lasts about a week. */
const WEEK_SECONDS = 604_800;

const paymentCapabilities = {
  read: (from: Variables, name: string) => readCapabilities(from, name, PAYMENT_CAPABILITIES),
};

/** It has no default, so that a copy of .env.example does not name the demo. */
const provider = {
  read: (from: Variables, name: string) =>
    from.text(name) === undefined ? undefined : from.oneOf(name, 'demo', ['demo', 'stripe']),
};

const baseUrl = mapped(url(HTTP), (value) => value?.replace(/\/+$/, ''));

/** These are the fields of `config.payments`. */
export const PAYMENTS = {
  provider: setting('PAYMENT_PROVIDER', provider, {
    usedBy: [...API_AND_WORKER, 'payment'],
    description:
      'What the bundled payment service charges through: demo or stripe. Unset: demo, unless the data may have real payments. Required with STRIPE_SECRET_KEY.',
  }),
  secretKey: setting('STRIPE_SECRET_KEY', optionalText, {
    usedBy: ['api', 'payment'],
    description:
      'A secret or restricted key. With a live key FAULTS is off, and the demo tokens stop the start.',
    inStackFile: false,
  }),
  webhookSecret: setting('STRIPE_WEBHOOK_SECRET', optionalText, {
    usedBy: ['api'],
    description:
      'The signing secret of your Stripe webhook endpoint, or several separated by commas. The API then serves POST /stripe/webhook.',
    inStackFile: false,
  }),
  apiUrl: setting('STRIPE_API_URL', url(HTTP), {
    usedBy: ['payment'],
    description: "A stand-in for Stripe's API, for tests.",
    inStackFile: false,
  }),
  capture: setting('PAYMENT_CAPTURE', oneOf('automatic', ['automatic', 'manual']), {
    usedBy: API_AND_WORKER,
    description: 'automatic: charge, then reserve. manual: authorize, reserve, then capture.',
  }),
  actionTimeoutSeconds: setting('PAYMENT_ACTION_TIMEOUT_SECONDS', integer(1_800, 1, WEEK_SECONDS), {
    usedBy: API_AND_WORKER,
    description: 'How long an order waits for a pending payment, such as 3-D Secure.',
  }),
  capabilities: setting('PAYMENT_CAPABILITIES', paymentCapabilities, {
    usedBy: API_AND_WORKER,
    description: [
      'What the service at PAYMENT_URL offers: none, or a list of pending, capture, refunds and changes.',
      'Unset: all four with Stripe, and otherwise none. `npm start` and Compose set all four for the demo service.',
    ],
    compose: 'own default',
  }),
  extraCapabilities: setting('PAYMENT_EXTRA_CAPABILITIES', paymentCapabilities, {
    usedBy: API_AND_WORKER,
    description:
      'Must be unset. A value stops the start, which prints the PAYMENT_CAPABILITIES to set instead.',
  }),
  publicUrl: setting('PAYMENT_PUBLIC_URL', baseUrl, {
    usedBy: ['payment'],
    description:
      "The demo service's address for a browser, for its approval page. Unset: the address at which the API calls it.",
    compose: 'own default',
    inStackFile: false,
  }),
};

/** @param variable the name of a variable or a flag. @returns undefined if it is not set. */
export function readCapabilities<Capability extends string>(
  { text, reject }: Variables,
  variable: string,
  known: readonly Capability[],
): readonly Capability[] | undefined {
  const names = text(variable)
    ?.toLowerCase()
    .split(/[\s,]+/);
  if (names === undefined) return undefined;
  const wrong = names.find((name) => ![...known, 'none', ''].includes(name));
  if (wrong !== undefined) {
    reject(`${variable} must be "none" or a list of ${known.join(', ')}, not "${wrong}".`);
  }
  // Compose has no "else", so it puts "none" in front of the default list.
  if (names.includes('none')) return [];
  return known.filter((capability) => names.includes(capability));
}
