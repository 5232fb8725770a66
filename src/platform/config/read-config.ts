/** Builds the configuration from the table of settings, with the rules that involve more than one of them. */
import {
  COMPOSE_PAYMENT_URL,
  DEMO_OPERATOR,
  DEMO_TENANT,
  getsDemoTokens,
  UNSET_IN_COMPOSE,
} from './demo-tokens.ts';
import { toService } from '../downstream/service.ts';
import type { Service } from '../downstream/service.ts';
import type { ShopService } from '../downstream/shop-services.ts';
import { readPaymentConfig } from './payment-config.ts';
import { CLIENTS, COMMAND_LINE, ORDERS } from '../settings/orders.ts';
import {
  DATABASES,
  LAUNCHER,
  LISTENING,
  REVERSE_PROXY,
  TEMPORAL,
  TEMPORAL_SWITCHES,
} from '../settings/servers.ts';
import { DOWNSTREAM, SHOP_STEPS } from '../settings/services.ts';
import { readSection } from '../settings/setting.ts';
import { LOGS_AND_METRICS, TRACES } from '../settings/telemetry.ts';
import type { Variables } from './variables.ts';

/** Temporal Cloud allows 500 actions per second by default. Retries in an outage must leave room for the rest. */
const CLOUD_ACTIVITIES_PER_SECOND = 150;
const CLOUD_ADDRESS = /\.(?:tmprl\.cloud|api\.temporal\.io)(?::\d+)?$/i;

/** The return type is inferred, because `Config` derives from it. */
export function readConfig(variables: Variables) {
  const { deploymentName, buildId, tlsServerName, ...values } = {
    ...readSection(LISTENING, variables),
    ...readSection(REVERSE_PROXY, variables),
    ...readSection(LAUNCHER, variables),
    ...readSection(DATABASES, variables),
    ...readSection(TEMPORAL, variables),
    ...readSection(DOWNSTREAM, variables),
    ...readSection(CLIENTS, variables),
    ...readSection(COMMAND_LINE, variables),
    ...readSection(ORDERS, variables),
    ...readSection(LOGS_AND_METRICS, variables),
  };
  const service = (name: 'payment' | 'inventory'): Service => {
    const names = { url: DOWNSTREAM[`${name}Url`].name, token: DOWNSTREAM[`${name}Token`].name };
    const url = values[`${name}Url`] ?? `http://127.0.0.1:${values[`${name}Port`]}`;
    const { outboundProxy: proxy } = values;
    return { ...toService(variables, names, url, values[`${name}Token`]), proxy };
  };
  const payment = service('payment');
  const inventory = service('inventory');
  const { check, custom } = readSection(SHOP_STEPS, variables);
  const withProxy = (one: ShopService): ShopService => ({ ...one, proxy: values.outboundProxy });
  const payments = readPaymentConfig(variables, {
    [CLIENTS.apiKeys.name]: values.apiKeys,
    [CLIENTS.operatorKeys.name]: values.operatorKeys,
  });
  // Compose cannot tell a trial from a shop, so it only says which variables are unset.
  const demoClients = getsDemoTokens({
    hasOwnTokens: [CLIENTS.apiKeys, CLIENTS.operatorKeys].some(
      ({ name }) => variables.text(name) !== UNSET_IN_COMPOSE,
    ),
    isBundled: values.paymentUrl === COMPOSE_PAYMENT_URL,
    provider: payments.provider,
    stripeKey: payments.stripe.secretKey,
  }) && { apiKeys: [DEMO_TENANT], operatorKeys: [DEMO_OPERATOR] };
  const isVersioned = deploymentName !== undefined && buildId !== undefined;
  if (!isVersioned && deploymentName !== buildId) {
    variables.reject(
      'TEMPORAL_DEPLOYMENT_NAME and TEMPORAL_WORKER_BUILD_ID go together: set both.',
    );
  }
  // The switches are checked here too, so that a wrong value stops every process and the launcher.
  for (const name of TEMPORAL_SWITCHES) variables.flag(name);
  variables.text(TEMPORAL.apiKey.name);
  // A private endpoint has an address of its own.
  const isCloud = [values.temporalAddress, tlsServerName].some((name) =>
    CLOUD_ADDRESS.test(name ?? ''),
  );
  const activityLimit =
    values.maxActivitiesPerSecond ?? (isCloud ? CLOUD_ACTIVITIES_PER_SECOND : 0);

  return {
    ...values,
    ...demoClients,
    payment,
    inventory,
    payments,
    shopServices: { check: check.map(withProxy), custom: custom.map(withProxy) },
    /** Safe to print. To call a service, pass `payment` or `inventory` to the downstream client. */
    paymentUrl: payment.url,
    inventoryUrl: inventory.url,
    /** Undefined leaves the worker unversioned. */
    workerVersion: isVersioned ? { deploymentName, buildId } : undefined,
    /** Undefined leaves it to the payment service, which says whether it is the demo. */
    orderDefaults: values.orderDefaults ?? (payments.provider === 'stripe' ? false : undefined),
    /** Undefined is no limit. */
    maxActivitiesPerSecond: activityLimit || undefined,
    faults: values.faults && !payments.isLive,
    /** Whether traces are sent. */
    tracing: isTracingOn(variables),
  };
}

/** The general endpoint is checked only if it is used: it may be meant for another program. */
function isTracingOn(variables: Variables): boolean {
  const collector = TRACES.tracesEndpoint.read(variables) ?? TRACES.endpoint.read(variables);
  const isOn = TRACES.isDisabled.read(variables) !== true && collector !== undefined;
  // Reports a file that cannot be read.
  if (isOn) variables.text(TRACES.headers.name);
  return isOn;
}
