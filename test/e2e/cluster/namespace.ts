import { randomUUID } from 'node:crypto';
import { dirname, delimiter } from 'node:path';
import { temporalCli } from '../../support/temporal-cli.ts';
import { runStep } from './deploy-step.ts';

/** The value in docker-compose.yml: three days, while a stored response lasts one. */
const RETENTION = '72h';

/**
 * Creates a namespace as the deployment does. Its name is unique, because stacks that shared a
 * namespace would process each other's orders.
 */
export async function createNamespace(address: string): Promise<string> {
  const namespace = `order-saga-${randomUUID()}`;
  const { path } = await temporalCli();
  await runStep('deploy/temporal/create-namespace.sh', {
    env: {
      PATH: [dirname(path), process.env['PATH']].join(delimiter),
      HOME: process.env['HOME'],
      TEMPORAL_ADDRESS: address,
      TEMPORAL_NAMESPACE: namespace,
      TEMPORAL_RETENTION: RETENTION,
    },
  });
  return namespace;
}
