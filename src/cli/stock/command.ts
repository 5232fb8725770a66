import { Option } from 'commander';
import type { Command } from 'commander';
import { STOCK_LIMITS } from '../../domain/limits.js';
import { integer, sku } from '../arguments.js';
import { withJson } from '../command.js';
import type { Run } from '../command.js';
import type { ImportOptions } from './stock.js';

export function addStockCommands(program: Command, run: Run): void {
  const load = () => import('./stock.js');
  const stocks = program
    .command('stock')
    .description('Read, set or import the stock of the bundled inventory service.')
    .addHelpText(
      'after',
      `
It takes INVENTORY_URL and INVENTORY_TOKEN, or else the stack on DATA_DIR. All tenants share one stock.

Examples:
  npx order-saga stock set BOOK 25 --available
  npx order-saga stock list --csv > stock.csv
  npx order-saga stock import stock.csv --dry-run`,
    );
  withJson(stocks.command('get'))
    .description('Show how many units are on hand, reserved and available.')
    .argument('<sku>', 'as orders name it', sku)
    .action((name: string, options: object) =>
      run(options, async (context) => (await load()).stock(context, name)),
    );
  withJson(stocks.command('set'))
    .description('Set the units on hand or available, and create the SKU if it is new.')
    .argument('<sku>', 'as orders name it', sku)
    .argument('<on-hand>', 'includes all units that were sold', integer(0, STOCK_LIMITS.units))
    .option(
      '--available',
      'the number is what can be sold now, without units that are sold but not yet shipped',
    )
    .action((name: string, units: number, options: { available?: boolean }) => {
      const body = options.available ? { available: units } : { onHand: units };
      return run(options, async (context) => (await load()).stock(context, name, body));
    });
  withJson(stocks.command('list'))
    .description('List every SKU, in a form that "stock import" accepts.')
    .addOption(new Option('--csv', 'print CSV for a spreadsheet').conflicts('json'))
    .action((options: { csv?: boolean }) =>
      run(options, async (context) => (await load()).listStock(context, options.csv === true)),
    );
  withJson(stocks.command('import'))
    .description('Set what is available of each SKU in a file. It applies all rows or none.')
    .argument('<file>', 'CSV with the columns sku and available; - for standard input')
    .option('--dry-run', 'show the changes, and apply none')
    .option('--encoding <name>', 'such as shift_jis or windows-1250; default: detected')
    .option('--sku-column <name>', 'the column of the SKUs; default: sku')
    .option('--available-column <name>', 'the column of the counts; default: available')
    .addHelpText(
      'after',
      '\nWith either column option, rows without a SKU are skipped and counted.\nWith --available-column, a negative count is imported as 0.',
    )
    .action((file: string, options: ImportOptions) =>
      run(options, async (context) => (await load()).importStock(context, file, options)),
    );
}
