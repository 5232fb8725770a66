/** The services of `sale-workflows.ts`, in memory. Each sale has a world of its own. */
import { ApplicationFailure } from '@temporalio/common';
import { isPending } from '../../src/saga/model/index.ts';
import type { SaleActivities } from './sale-workflows.ts';

/** By the end of a key: what its nth call does before its effect. With `after` in front, it comes after the effect. */
export type Script = Record<string, (nth: number) => unknown>;

export const taken = () => Promise.reject(ApplicationFailure.nonRetryable('no', 'Taken'));
export const broken = () => Promise.reject(ApplicationFailure.nonRetryable('bad credentials'));
export const lost = () => Promise.reject(new Error('no response'));

const newWorld = () => ({
  script: {} as Script,
  calls: [] as string[],
  effects: new Set<string>(),
  voided: new Set<string>(),
  sent: new Set<string>(),
  mailed: [] as unknown[],
  ref: 'R1',
});
type World = ReturnType<typeof newWorld>;
const worlds = new Map<string, World>();
export function worldOf(id: string): World {
  if (!worlds.has(id)) worlds.set(id, newWorld());
  return worlds.get(id)!;
}

async function serve(key: string, apply: (world: World, call: string) => unknown) {
  const [, id = '', call = ''] = /^(?:after-)?([^:]+):(.*)$/.exec(key) ?? [];
  const world = worldOf(id);
  world.calls.push(call);
  const nth = world.calls.filter((one) => one === call).length;
  const instead = await world.script[call]?.(nth);
  if (isPending(instead)) return instead;
  apply(world, call);
  await world.script[`after ${call}`]?.(nth);
  return undefined;
}

export const saleActivities: SaleActivities = {
  take: async ({ key }) => {
    await serve(key, ({ effects, voided }, call) => voided.has(call) || effects.add(call));
  },
  giveBack: async ({ key }) => {
    await serve(key, ({ effects, voided }, call) => {
      voided.add(call.replace('comp:', ''));
      effects.delete(call.replace('comp:', ''));
    });
  },
  register: async (input) => {
    const { sent, ref } = worldOf(input.key.split(':')[0]!);
    sent.add(JSON.stringify(input));
    return (await serve(input.key, ({ effects }, call) => effects.add(call))) ?? { ref };
  },
  mail: async ({ key, ref }) => {
    await serve(key, ({ effects, mailed }, call) => [effects.add(call), mailed.push(ref)]);
  },
};
