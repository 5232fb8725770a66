import { setTimeout as sleep } from 'node:timers/promises';
import { isOrderId } from '../../domain/order-id.ts';
import { createOrderEvidence } from '../../orders/store/order-evidence.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { createOrderReader } from '../../orders/store/orders.ts';
import { createRefundStore } from '../../orders/store/refunds.ts';
import { orderWorkflowId } from '../../orders/workflow-id.ts';
import { createClientStore } from '../../platform/tokens/client-store.ts';
import { limitsOf, required } from '../../platform/config/config.ts';
import { commandPool } from '../../platform/postgres/pool.ts';
import { connectTemporal, temporalConfig } from '../../platform/temporal/connect.ts';
import { digestOfToken } from '../../platform/tokens/tokens.ts';
import { digestOf } from '../../saga/internal/index.ts';
import { repairWorkflowId } from '../../saga/model/index.ts';
import { credentialOf } from '../deployment.ts';
import type { Deployment } from '../deployment.ts';
import { CommandFailure, EXIT, usageError } from '../exit-codes.ts';
import { readFrom } from '../read-from.ts';
import { CALL_TIMEOUT_MS } from '../service-json.ts';
import { requireNamed, unnamedServers } from '../unnamed-servers.ts';
import { readChargeEvidence } from './charge.ts';
import { contradictionsIn, MAX_READS, REREAD_AFTER_MS } from './contradictions.ts';
import { readService, readWorkflow } from './evidence.ts';
import type { Evidence, RefundEvidence } from './evidence.ts';

export interface Explanation {
  readonly evidence: Evidence;
  readonly contradictions: readonly string[];
}

/**
 * Reads and compares every record of an order or a key.
 *
 * @param keyTenant the tenant that used the key. Default: the token's tenant.
 * @throws ConfigError, CommandFailure if a server is not configured or is down, or if there is no such order.
 */
export async function investigate(
  deployment: Deployment,
  orderOrKey: string,
  keyTenant?: string,
): Promise<Explanation> {
  const { config, env } = deployment;
  requireNamed(deployment, unnamedServers(deployment));
  const pool = commandPool('explain', required('DATABASE_URL', config.databaseUrl), {
    max: 2,
    connectTimeoutMs: CALL_TIMEOUT_MS,
  });
  const store = createOrderEvidence(pool, limitsOf(config));
  const temporal = connectTemporal(temporalConfig(env));
  const read = async (): Promise<Explanation> => {
    const evidence = await readEvidence();
    return { evidence, contradictions: contradictionsIn(evidence) };
  };
  try {
    let explanation = await read();
    for (let reads = 1; reads < MAX_READS && explanation.contradictions.length > 0; reads += 1) {
      await sleep(REREAD_AFTER_MS);
      explanation = await read();
    }
    return explanation;
  } finally {
    await Promise.all([pool.end(), temporal.close()]);
  }

  async function readEvidence(): Promise<Evidence> {
    const order = await readFrom('Postgres', findOrder());
    const { orderId, tenant } = order.input;
    // The charge is read before the ledger, which the service brings up to date when it reads from its provider.
    const charge = await readChargeEvidence({ ...config.payment, tenant }, orderId);
    const [orders, claims, workflow, repair, payment, inventory] = await Promise.all([
      readFrom('Postgres', store.ordersOf(tenant, order.workflowId)),
      readFrom('Postgres', store.recordsOf(tenant, orderId)),
      readFrom('Temporal', readWorkflow(temporal.client, order.workflowId)),
      readFrom('Temporal', readWorkflow(temporal.client, repairWorkflowId(orderId))),
      readFrom('payment', readService({ ...config.payment, tenant }, orderId)),
      readFrom('inventory', readService({ ...config.inventory, tenant }, orderId)),
    ]);
    const others = orders.filter((other) => other.id !== orderId);
    // The refunds are read after the ledgers: a refund's row is older than its entries, so none of them looks unknown.
    const refunds = await readRefunds(order);
    return { order, others, claims, workflow, repair, refunds, charge, payment, inventory };
  }

  async function readRefunds({ tenant, id }: OrderRow): Promise<readonly RefundEvidence[]> {
    const refunds: RefundEvidence[] = [];
    for (const row of await readFrom('Postgres', createRefundStore(pool).ofOrder(tenant, id))) {
      const workflow = await readFrom('Temporal', readWorkflow(temporal.client, row.workflowId));
      refunds.push({ ...row, workflow });
    }
    return refunds;
  }

  /** A token from the environment has its tenant's name. Any other is looked up in Postgres by its digest. */
  async function tenantOfToken(): Promise<string> {
    const { name, token } = credentialOf(deployment, 'tenant');
    if (name !== '') return name;
    const client = await createClientStore(pool).find(digestOfToken(token));
    if (client?.kind === 'tenant') return client.name;
    throw usageError('The token’s tenant is not known.', 'Add --tenant <name>.');
  }

  async function findOrder(): Promise<OrderRow> {
    if (isOrderId(orderOrKey)) {
      const order = await createOrderReader(pool, limitsOf(config)).readOfAnyTenant(orderOrKey);
      if (order !== undefined) return order;
    }
    const tenant = keyTenant ?? (await tenantOfToken());
    const workflowId = orderWorkflowId(tenant, orderOrKey);
    const [newest] = await store.ordersOf(tenant, workflowId);
    if (newest !== undefined) return newest;
    throw new CommandFailure(
      EXIT.rejected,
      `There is no order ${orderOrKey}, and tenant "${tenant}" has used no such key.`,
      {
        todo: `The key's digest is ${digestOf(orderOrKey)}. For the key of another tenant add --tenant <name>.`,
      },
    );
  }
}
