/** What the upgrade tests need of a deployment, whichever builds run it. */
import type { ServiceFault } from '../../support/downstream.ts';
import type { RunningStack, ServiceProbe } from '../../support/stack.ts';

export type System = Pick<
  RunningStack,
  'post' | 'get' | 'send' | 'payment' | 'inventory' | 'temporal'
> & {
  /** True for the current build from format 4, if the settings lack the capability `changes`. */
  readonly showsPaymentUnread?: boolean;
};

export const serviceOf = (system: System, { operation }: ServiceFault): ServiceProbe =>
  operation === 'reserve' || operation === 'release' ? system.inventory : system.payment;

/** Adds faults to those that a service has. @returns the function that puts the earlier list back. */
export async function addFaults(
  service: ServiceProbe,
  faults: readonly ServiceFault[],
): Promise<() => Promise<void>> {
  const earlier = (await service.json('/faults')) as unknown as readonly ServiceFault[];
  await service.faults([...earlier, ...faults]);
  return () => service.faults(earlier);
}

/** Whether the service has seen the call that a fault applies to, and applied its effect if the fault lets it. */
export async function hasReached(
  system: System,
  orderId: string,
  fault: ServiceFault,
): Promise<boolean> {
  const calls = await serviceOf(system, fault).calls(orderId);
  return calls.some(
    ({ operation, effect }) =>
      operation === fault.operation && effect === (fault.fault === 'drop-after'),
  );
}

/** The kinds of an order's entries in the payment ledger, then in the inventory ledger. */
export const ledgersOf = async (
  system: Pick<System, 'payment' | 'inventory'>,
  orderId: string,
): Promise<readonly string[]> => [
  ...(await system.payment.kinds(orderId)),
  ...(await system.inventory.kinds(orderId)),
];
