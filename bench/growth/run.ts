/** `npm run bench:growth`: what a shop's age costs. Each part has a stack of its own, and prints ratios within its run. */
import { Command, Option } from 'commander';
import { atLeast } from '../../test/support/number-option.ts';
import { compareBuffers } from './buffers.ts';
import { measureSize } from './size.ts';
import { compareSpeed } from './speed.ts';
import { withStack } from './stack.ts';
import type { Stack } from './stack.ts';

const PARTS = {
  buffers: compareBuffers,
  size: measureSize,
  speed: compareSpeed,
} satisfies Record<string, (stack: Stack, orders: number, serverUrl?: string) => Promise<void>>;

interface Options {
  readonly only?: keyof typeof PARTS;
  readonly orders: number;
  readonly postgres?: string;
}

const { only, orders, postgres } = new Command('npm run bench:growth --')
  .addOption(new Option('--only <part>', 'run one part').choices(Object.keys(PARTS)))
  .option(
    '--orders <number>',
    'finished orders in the old shop; below 200,000, a sixth is less than the month that doctor reads',
    atLeast(10_000),
    1_000_000,
  )
  .option(
    '--postgres <url>',
    'a superuser on a server that preloads pg_stat_statements; default: an embedded one, which has no JIT',
  )
  .parse()
  .opts<Options>();

for (const part of only === undefined ? Object.values(PARTS) : [PARTS[only]])
  await withStack(postgres, (stack) => part(stack, orders, postgres));
