import type { RunningStack } from './stack.ts';

type Services = Pick<RunningStack, 'payment' | 'inventory'>;

/** Clears the faults of both services. Held calls stay held. */
export async function clearFaults({ payment, inventory }: Services): Promise<void> {
  await Promise.all([payment.faults([]), inventory.faults([])]);
}

/** Clears the faults of both services, and releases their held calls. */
export async function heal(services: Services): Promise<void> {
  await clearFaults(services);
  await Promise.all([services.payment.release(), services.inventory.release()]);
}
