import { Agent } from 'node:http';
import type { Ledgers } from './ledgers.ts';
import { aFailingOrder, anOrder, post } from './load.ts';
import type { Target } from './load.ts';

/** Checks the guarantees that every compared system must give. @throws Error that names the broken one. */
export async function checkContract(
  target: Target,
  ledgers: Ledgers,
  signal: AbortSignal,
): Promise<void> {
  const agent = new Agent({ keepAlive: true });
  const end = (): void => agent.destroy();
  signal.addEventListener('abort', end);
  try {
    const orderRequest = anOrder();
    const first = await post(target, agent, orderRequest);
    if (first.status !== 201) throw new Error(`the first order: ${JSON.stringify(first)}`);
    const again = await post(target, agent, orderRequest);
    if (again.status !== 201 || again.body !== first.body || !again.replayed) {
      throw new Error(`a repeated request: ${JSON.stringify(again)}`);
    }
    const reused = await post(target, agent, {
      ...orderRequest,
      body: orderRequest.body.replace('1000', '2000'),
    });
    if (reused.status !== 409) throw new Error(`a different body: ${JSON.stringify(reused)}`);
    const soldOut = await post(target, agent, aFailingOrder());
    if (soldOut.status !== 422) throw new Error(`sold out: ${JSON.stringify(soldOut)}`);
    ledgers.expect({ responses: [first, soldOut] });
  } finally {
    signal.removeEventListener('abort', end);
    end();
  }
}
