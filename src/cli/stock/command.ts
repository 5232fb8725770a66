import { Option } from 'commander';
import type { Command } from 'commander';
import { STOCK_LIMITS } from '../../domain/limits.ts';
import { integer, sku } from '../arguments.ts';
import { withJson } from '../command.ts';
import type { Run } from '../command.ts';
import type { ImportOptions } from './import.ts';
import type { SetOptions } from './stock.ts';

export function addStockCommands(program: Command, run: Run): void {
  const load = () => import('./stock.ts');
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
      run(options, async (context) => (await load()).getStock(context, name)),
    );
  withJson(stocks.command('set'))
    .description('Set the units on hand or available, and create the SKU if it is new.')
    .argument('<sku>', 'as orders name it', sku)
    .argument(
      '<units>',
      'if units are reserved, say which count it is',
      integer(0, STOCK_LIMITS.units),
    )
    .option(
      '--available',
      'the number is what can be sold now, without units that are sold but not yet shipped',
    )
    .addOption(
      new Option('--on-hand', 'the number is the total, with every unit that was sold').conflicts(
        'available',
      ),
    )
    .action((name: string, units: number, options: SetOptions) =>
      run(options, async (context) => (await load()).setStock(context, name, units, options)),
    );
  withJson(stocks.command('list'))
    .description('List every SKU, in a form that "stock import" accepts.')
    .addOption(new Option('--csv', 'print CSV for a spreadsheet').conflicts('json'))
    .action((options: { csv?: boolean }) =>
      run(options, async (context) => (await load()).listStock(context, options.csv === true)),
    );
  withJson(stocks.command('import'))
    .description('Set what is available of each SKU in a file. It applies all rows or none.')
    .argument(
      '<file>',
      `CSV with the columns sku and available, up to ${STOCK_LIMITS.fileBytes / 1e6} MB; - for standard input`,
    )
    .option('--dry-run', 'show the changes, and apply none')
    .option('--encoding <name>', 'such as shift_jis or windows-1250; default: utf-8')
    .option('--sku-column <name>', 'the column of the SKUs; default: sku')
    .option('--available-column <name>', 'the column of the counts; default: available')
    .option('--sum-rows', 'add up the rows of a SKU, such as one for each warehouse')
    .option('--accept-doubtful', 'import the SKUs and rows that only look wrong')
    .addHelpText(
      'after',
      `
The header is the first line with both columns, separated by commas, semicolons, tabs or |. Each row has as many cells,
and each count is a whole number. A cell may be wrapped, as in ="007". No formula is calculated.

In a file from "stock list", an unedited row changes nothing. Import an edited one within an hour of the export.
If orders or a newer count since the export make it unclear what a row means, the file is rejected with exit code 2.
With either column option, rows may be shorter than the header, and those without a SKU are skipped.
Shopify's SKU '70312 is then read as 70312.
With --available-column, rows without a count are skipped, and a negative count is imported as 0.`,
    )
    .action((file: string, options: ImportOptions) =>
      run(options, async (context) =>
        (await import('./import.ts')).importStock(context, file, options),
      ),
    );
}
