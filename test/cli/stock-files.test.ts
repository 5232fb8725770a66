import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { rm, truncate, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../support/cleanup.ts';
import { buildInventoryApp } from '../../src/services/inventory/app.ts';
import type { Stock } from '../../src/services/inventory/stock.ts';
import { startService } from '../services/service-harness.ts';
import type { ServiceUnderTest } from '../services/service-harness.ts';
import { startServer } from '../support/local-server.ts';
import { lockWaiters } from '../support/postgres.ts';
import { until } from '../support/until.ts';
import { command, jsonOf } from './command.ts';

describe('order-saga stock, with counts and files,', () => {
  let inventory: ServiceUnderTest;
  let folder: string;

  before(async () => {
    inventory = await startService('inventory', buildInventoryApp);
    folder = temporaryFolder('stock');
  });
  beforeEach(() => inventory.pool.query('delete from stock'));
  after(async () => {
    await inventory.stop();
    await rm(folder, { recursive: true });
  });

  const stock = (...args: string[]) =>
    command({ INVENTORY_URL: `http://127.0.0.1:${inventory.port}` }, ['stock', ...args]);
  const load = async (content: string | Buffer, ...flags: string[]) => {
    await writeFile(join(folder, 'stock.csv'), content);
    return stock('import', join(folder, 'stock.csv'), ...flags);
  };
  const available = async (): Promise<Record<string, number>> => {
    const items = jsonOf(await stock('list', '--json'))['items'] as Stock[];
    return Object.fromEntries(items.map((one) => [one.sku, one.available]));
  };
  const reserve = (quantity: number, ...skus: string[]) =>
    inventory.post('/reservations', randomUUID(), {
      orderId: 'ORD-1',
      items: skus.map((sku) => ({ sku, quantity })),
    });
  const put = (items: readonly object[]) => inventory.send('POST', '/stock', { items });

  const ACCEPT = '--accept-doubtful';
  const WAYS_OUT = /Delete a row.* empty its order_saga_reserved cell.* export again/;
  /** Checks that the import exits with 2 and changes nothing. @returns its error. */
  const rejected = async (content: string | Buffer, ...flags: string[]): Promise<string> => {
    const before = await available();
    const { exitCode, err } = await load(content, ...flags);
    assert.deepEqual([exitCode, await available()], [2, before], err);
    return err;
  };

  it('imports nothing if the known SKUs cannot be listed', async () => {
    const service = await startServer(({ method }, response) => {
      response.writeHead(method === 'POST' ? 200 : 404, { 'content-type': 'application/json' });
      response.end('{"created":1,"changed":0,"unchanged":0}');
    });
    const file = join(folder, 'stock.csv');
    await writeFile(file, 'sku,available\nA,1');

    const ran = await command({ INVENTORY_URL: service.url }, ['stock', 'import', file]).finally(
      service.close,
    );

    assert.deepEqual([ran.exitCode, ran.out], [3, '']);
  });

  for (const [what, lines, endLine] of [
    ['several rows', ['sku|name|available', 'A|"Best Dad mug|5', 'B|Cup|3', 'C|Pipe 12"|7'], 4],
    ['two rows', ['sku|available|name', 'A|5|"Best Dad mug', 'C|7|Pipe 12"'], 3],
    [
      'rows that begin with the name',
      ['name|sku|available', '"Best Dad mug|A|5', 'Pipe 12"|C|7'],
      3,
    ],
    ['a negative count', ['sku|available|name', 'A|5|"Best Dad mug', 'C|-7|Pipe 12"'], 3],
    [
      'rows whose names have a separator',
      ['sku|available|name', 'A|5|"Best mug', 'B|0|Cup| red', 'C|0|Pipe| 12"'],
      4,
    ],
    ['a real cell', ['sku|name|available', 'A|"Mug| large', 'blue"|5'], undefined],
    ['a real first cell', ['name|sku|available', '"Mug| large', 'blue"|A|5'], undefined],
  ] as const) {
    it(`${endLine ? 'rejects' : 'accepts'} quotes around ${what}`, async () => {
      for (const separator of ['\t', ';', ',']) {
        const { exitCode, err } = await load(
          `${lines.join('\r\n').replaceAll('|', separator)}\r\n`,
        );

        assert.deepEqual(
          [exitCode, /line 2.*a quote opens a cell that ends on line (\d)/.exec(err)?.[1]],
          [endLine ? 2 : 0, endLine?.toString()],
        );
      }
    });
  }

  it('does not skip a row whose SKU an unquoted comma has moved', async () => {
    const file = 'Title,Option,Code,available,Barcode\nCup,,CUP,1,\nMug, large,,MUG-1,0,';

    const ran = await load(file, '--sku-column', 'Code');

    assert.deepEqual([ran.exitCode, await available()], [2, {}]);
    assert.match(ran.err, /line 3/);
  });

  it('skips and counts the rows of an export that have no count', async () => {
    const file = 'sku,store_view,qty\nTEE,,\nTEE-S,,4\nTEE-S,de,\nTEE-M,,parent';

    const [imported, json] = [
      await load(file, '--available-column', 'qty'),
      await load(file, '--available-column', 'qty', '--json'),
    ];

    assert.match(imported.out, /^Imported: 1 new, .*, 3 skipped without a count\.$/m);
    assert.equal(jsonOf(json)['skipped'], 3);
    assert.deepEqual(await available(), { 'TEE-S': 4 });
  });

  it('rejects a row without a count in a plain file, and an export without any', async () => {
    assert.match((await load('sku,available\nA,\nB,1')).err, /line 2/);
    assert.match(
      (await load('sku,qty\nA,\nB,', '--available-column', 'qty')).err,
      /qty has no count/,
    );
  });

  for (const [file, says, ...flags] of [
    ['sku,available,note\nNAIL,1,000\nTACK,5', /line 3 .*only 2 of the header’s 3 cells. Add/],
    ['sku,available,note\nNAIL,1,000\nTACK,5', /line 2 .*meant 1,000/, '--sku-column', 'sku'],
    ['sku,name,available,price\nMUG,5,12', /line 2 .*only 3 of the header’s 4/, ACCEPT],
    ['sku,available,price\nNAIL,1,250,\nTACK,5,2', /line 2 .*more cells .* than line 3/, ACCEPT],
    ['sku,available,price\nNAIL,1,250,\nTACK,2,500,', /line 2 .*meant 1,250/],
    [
      'sku,name,qty,note\nSET,Plates,6,40,\nMUG,Mug,3,',
      /line 2 .*more/,
      '--available-column',
      'qty',
    ],
    ['sku,name,available,note\nSET,Plates,6,40,', /line 2 .*read as 6, .* If you meant 40/],
    ['sku,name,available,note\nSET,Plates, 6,40\nCUP,Cup,3', /meant 40/, '--sku-column', 'sku'],
    [
      'sku,available,order_saga_reserved\nNAIL,1,028',
      /line 2 .*"stock list" wrote it, not "028"/,
      ACCEPT,
    ],
  ] as const) {
    it(`rejects the cells of ${JSON.stringify(file)} ${flags.join(' ')}`, async () => {
      assert.match(await rejected(file, ...flags), says);
    });
  }

  it('accepts extra empty cells in every row, and shorter rows with a column option', async () => {
    const header = 'sku,name,available,note\n';

    const long = await load(`${header}A,Plates,6,40,\n,\nB,Mug,3,41,`);
    const short = await load(`${header}C, Plates, 6, 40\nD, Cup, 3`, '--sku-column', 'sku');

    assert.deepEqual(
      [long.err, short.err, await available()],
      ['', '', { A: 6, B: 3, C: 6, D: 3 }],
    );
  });

  it('imports rows that only look wrong with --accept-doubtful, and names them', async () => {
    const file = 'sku,available,bin\nA,1,007\n2E+11,2,\nTotal,3,\nB,4,"x\nC,5,y"';

    assert.match(await rejected(file), /pass --accept-doubtful/);
    const { err } = await load(file, ACCEPT);

    assert.deepEqual(err.match(/(?<=^warning: line )\d/gm), ['2', '3', '4', '5']);
    assert.deepEqual(await available(), { A: 1, '2E+11': 2, Total: 3, B: 4 });
  });

  it('never doubts a SKU that the inventory has', async () => {
    const skus = ['2E+11', 'Total', 'MUG-5', 'mug-5', "'7", '7', 'a,b'];
    await put(skus.map((sku) => ({ sku, available: 9 })));

    const ran = await load(`sku;available\n${skus.map((sku) => `${sku};1\n`).join('')}`);

    assert.deepEqual([ran.err, Object.values(await available())], ['', skus.map(() => 1)]);
  });

  it('rejects a new SKU that a spreadsheet has made a date', async () => {
    for (const sku of ['12-Oct', 'Mar-01'])
      assert.match(
        await rejected(`sku,available\n${sku},0`),
        /a spreadsheet seems to have made this/,
      );

    await load('sku,available\nMAR-25,1\nMay,2');

    assert.deepEqual(await available(), { 'MAR-25': 1, May: 2 });
  });

  it('leaves an oversold SKU as it is when its export comes back', async () => {
    await put([{ sku: 'DESK', available: 28 }]);
    await reserve(28, 'DESK');
    await stock('set', 'DESK', '25', '--on-hand');
    const { out: file } = await stock('list', '--csv');

    const reports = [await load(file, '--dry-run'), await load(file)];

    for (const { out } of reports) assert.match(out, /0 changed, 1 unchanged/);
    assert.equal(jsonOf(await stock('get', 'DESK', '--json'))['onHand'], 25);
  });

  it('adds up the rows of a SKU only with --sum-rows, which the error names', async () => {
    const file = 'sku,place,qty\nA,Brno,3\nB,Brno,1\nA,Graz,4\nA,Linz,not stocked\nB,Graz,-2';
    const flags = ['--available-column', 'qty'];

    assert.match(await rejected(file, ...flags, ACCEPT), /line 4 .*also on line 2.*--sum-rows/);
    const { err } = await load(`${file}\nC,Brno,-2\nC,Graz,5`, ...flags, '--sum-rows');

    assert.deepEqual(await available(), { A: 7, B: 0, C: 3 });
    assert.match(err, /^warning: line 3 \("B"\): available is "-1", and is imported as 0\.\s*$/);
    assert.match(
      await rejected('sku,available\nA,1000000000\nA,1', '--sum-rows'),
      /line 3 .*at most/,
    );
    for (const other of ['r2/7', 'r0/5', 'r0'])
      assert.match(
        await rejected(`sku,available,order_saga_reserved\nA,1,r0/7\nA,1,${other}`, '--sum-rows'),
        /line 3 .*differs from line 2/,
      );
  });

  for (const count of ['-2', '40.000']) {
    it(`rejects a row in which a comma may have moved the count ${count}`, async () => {
      const file = `sku,name,qty,note\nSET-6,Plates, 6,${count}\nMUG,Mug,0.000,`;

      const err = await rejected(file, '--available-column', 'qty');

      assert.ok(err.includes(`If you meant ${count}, quote that cell`), err);
    });
  }

  for (const count of ['-2', '-2.000', '-0.25', '-1 200,00', '−2', "'-2"]) {
    it(`imports the count ${count} of an export as 0, with a warning`, async () => {
      await put([{ sku: 'SPOON', available: 9 }]);
      const file = `sku;name;qty\nMUG;Mug;4\nSPOON;Bar spoon;${count}`;

      const { exitCode, err } = await load(file, '--available-column', 'qty');

      assert.equal(
        err,
        `warning: line 3 ("SPOON"): available is "${count}", and is imported as 0.\n`,
      );
      assert.deepEqual([exitCode, await available()], [0, { MUG: 4, SPOON: 0 }]);
    });
  }

  for (const [count, ...flags] of [
    ['-2', '--sku-column', 'sku'],
    ['-', '--available-column', 'available'],
    ['--2', '--available-column', 'available'],
    ['-2 boxes', '--available-column', 'available'],
  ] as const) {
    it(`rejects the count ${count} with ${flags[0]}`, async () => {
      const { exitCode, err } = await load(`sku,available\nMUG,4\nSPOON,${count}`, ...flags);

      assert.match(err, /line 3 .*whole number/);
      assert.deepEqual([exitCode, await available()], [2, {}]);
    });
  }

  it('does not let many negative counts hide another warning', async () => {
    const rows = Array.from({ length: 25 }, (_, index) => `A${index},-1\n`).join('');
    const file = `sku,qty\n${rows}a0,1`;

    const dry = await load(file, '--available-column', 'qty', ACCEPT, '--dry-run');
    const real = await load(file, '--available-column', 'qty', ACCEPT);

    assert.equal(dry.err.match(/imported as 0/g)?.length, 25);
    assert.match(real.err, /and 5 more\.\n.*line 27 .*looks like/);
  });

  const loadColumn = (cells: readonly string[]) =>
    load(
      `sku;qty\n${cells.map((cell, index) => `A${index};${cell}\n`).join('')}`,
      ...['--available-column', 'qty'],
    );

  for (const [cells, counts] of [
    [
      ['2.000', '15.000', '0.000'],
      [2, 15, 0],
    ],
    [
      ['1234,000', '2,000'],
      [1_234, 2],
    ],
    [
      ['2.000', '-1234.000'],
      [2, 0],
    ],
    [
      ['2.000', '3.00'],
      [2, 3],
    ],
    [
      ['2.000', '1,050', '1,234.000'],
      [2, 1_050, 1_234],
    ],
    [
      ['2.000', '1.234.567'],
      [2_000, 1_234_567],
    ],
  ] as const) {
    it(`reads the column ${cells.join(' | ')}`, async () => {
      const { exitCode, err } = await loadColumn(cells);

      assert.equal(exitCode, 0, err);
      assert.deepEqual(Object.values(await available()), counts);
      assert.equal(err.match(/^warning: Counts such as/gm)?.length, 1, err);
    });
  }

  it('says once how it has read ambiguous counts, and which line has decided that', async () => {
    const file = 'sku;qty\nA;7\nB;2.000\nC;15.000\n;1.234,50\n;2.345,00';

    const { exitCode, err } = await load(file, '--available-column', 'qty');

    assert.deepEqual(err.match(/^warning: .*/gm), [
      'warning: Counts such as "2.000" are read as 2000, because "1.234,50" on line 5 has "." between thousands.',
    ]);
    assert.deepEqual([exitCode, await available()], [0, { A: 7, B: 2_000, C: 15_000 }]);
  });

  it('explains both separators of a column, and none if no count is ambiguous', async () => {
    const both = await loadColumn(['2.000', '1,050', '1,234.000']);
    const none = await loadColumn(['2.00', '1,234.000', '-2.000']);

    assert.match(
      both.err,
      /"2.000" are read as 2, .* before decimals.* "1,050" are read as 1050, /,
    );
    assert.doesNotMatch(none.err, /Counts such as/);
  });

  it('names the line of each new SKU with a comma, and of no known one', async () => {
    await put([
      { sku: 'RING-S', available: 3 },
      { sku: 'TEA, 1 KG', available: 3 },
    ]);
    const rows = Array.from({ length: 25 }, (_, n) => `Silver ring,0,"RING-S,RING-M${n}"`);

    const { exitCode, err } = await load(
      ['TITLE,QUANTITY,SKU', 'Tea,5,"TEA, 1 KG"', ...rows].join('\n'),
      ...['--available-column', 'QUANTITY', '--dry-run'],
    );

    const lines = err.match(/(?<=^line )\d+(?= .*has a comma)/gm);
    assert.deepEqual([exitCode, lines?.map(Number)], [2, rows.map((_, n) => n + 3)]);
  });

  for (const others of [
    ['15.000', '0', '1234'],
    ['-3.000'],
    ['003.000'],
    ['0,000'],
    ['0.000', '1.234.567'],
    ['0.000', '0,000'],
    ['1.234.567', '1,234,567'],
  ]) {
    it(`rejects 2.000 beside ${others.join(' | ')}`, async () => {
      const { exitCode, err } = await loadColumn(['2.000', ...others]);

      assert.match(err, /line 2 .*ambiguous/);
      assert.deepEqual([exitCode, await available()], [2, {}]);
    });
  }

  it('names only the fraction in a column with decimals', async () => {
    const { exitCode, err } = await loadColumn(['2.000', '1.250', '0.000']);

    assert.deepEqual([exitCode, err.match(/line \d+/g)], [2, ['line 3']]);
    assert.match(err, /whole number from 0 to \d+, not "1.250"/);
  });

  it('learns a separator from a skipped row, but not from another column', async () => {
    const loadQty = (file: string) => load(file, '--available-column', 'qty');

    const beside = await loadQty('sku,qty,weight\nA,2.000,0.000');
    await loadQty('sku,qty\nB,2.000\n,0.000');

    assert.deepEqual([beside.exitCode, await available()], [2, { B: 2 }]);
  });

  it('names a broken row that looks like one without a count', async () => {
    const loadQty = (file: string) => load(file, '--available-column', 'qty');

    const mixed = await loadQty('sku,name,qty\nCUP,Cup,3\nMUG;Mug;0');
    const moved = await loadQty('sku,name,note,qty,bin\nCUP,Cup,,3\nMUG,Mug, large,,0');

    assert.notEqual(mixed.exitCode, 0);
    assert.match(mixed.err, /line 3 /);
    assert.match(moved.err, /line 3 \("MUG"\): available is read as empty, .*meant 0/);
  });

  describe('with cells that are wrapped as in ="12",', () => {
    /** Imports a file whose cells in angle brackets are written by `write`. */
    async function outcomeOf(file: string, write: (cell: string) => string, flags: string[]) {
      await inventory.pool.query('delete from stock');
      const content = file.replaceAll(/<(.*?)>/g, (_, cell: string) => write(cell));
      const { exitCode, out, err } = await load(content, ...flags);
      return { exitCode, out, err, counts: await available() };
    }

    for (const [what, rows, counts, says] of [
      ['whole numbers', '<007>;Mug;<12>\n<B>;Cup;<0>', { '007': 12, B: 0 }, /^$/],
      ['a negative count', '<A>;Mug;<-2>', { A: 0 }, /"-2", and is imported as 0/],
      ['an ambiguous count', '<A>;Mug;<2.000>', {}, /ambiguous/],
      ['decimals', '<A>;Mug;<2.000>\n<B>;Cup;<0.000>', { A: 2, B: 0 }, /are read as 2,/],
      ['groups', '<A>;Mug;<2.000>\n<>;Cup;<1.234,50>', { A: 2_000 }, /are read as 2000,/],
      ['a fraction', '<A>;Mug;<1.5>', {}, /whole number/],
      ['rows without a count', '<A>;Mug;<1>\n<B>;Cup;<>\n<C>;Tee;<parent>', { A: 1 }, /^$/],
      ['a moved count', '<A>;Plates; 6;<40>\n<B>;Cup;<3>', {}, /If you meant 40/],
    ] as const) {
      it(`reads ${what} as without the wrapping`, async () => {
        const file = `sku;name;available;note\n${rows}`;
        const ofExport = ['--available-column', 'available'];

        for (const flags of [[], ofExport]) {
          const plain = await outcomeOf(file, (cell) => cell, flags);

          assert.deepEqual(await outcomeOf(file, (cell) => `="${cell}"`, flags), plain);
          assert.deepEqual(await outcomeOf(file, (cell) => `"=""${cell}"""`, flags), plain);
          if (flags !== ofExport) continue;
          assert.deepEqual(plain.counts, counts);
          assert.match(plain.err, says);
        }
      });
    }

    for (const formula of ['=1+1', '=12', '="1"&"2"', '="1"+"2"', '="="12""', '-="2"']) {
      it(`rejects the count ${formula}`, async () => {
        const { exitCode, err } = await loadColumn(['="3"', formula]);

        assert.deepEqual(
          [exitCode, err.match(/line \d+/g), await available()],
          [2, ['line 3'], {}],
        );
        assert.match(err, /whole number/);
      });
    }

    it('takes a SKU as written, even if a spreadsheet could have made it', async () => {
      await load(`sku,available\n="4E+12",1\n="Total",2\n="'Totals",3\n="12" pipe",4`);

      assert.deepEqual(await available(), { '4E+12': 1, Total: 2, "'Totals": 3, '12" pipe': 4 });
    });

    it('suspects no split count beside a wrapped cell', async () => {
      const beside = await load('sku,available,bin\nA,1,="007"\nB,="1",007');
      const beforeSeparator = await load('available,sku\n5,="010",\n6,C,');

      assert.deepEqual([beside.err, beforeSeparator.err], ['', '']);
      assert.deepEqual(await available(), { A: 1, B: 1, '010': 5, C: 6 });
    });

    it('rejects stray quotes that give a SKU the count of a later row', async () => {
      const err = await rejected('sku,name,available\nA,"Best mug,5\nB,Pipe 12",="7"');

      assert.match(err, /line 2 .*a quote opens a cell that ends on line 3/);
    });

    it('skips a repeated header whose names are given with their wrapping', async () => {
      const file = '="sku",="qty"\nA,1\n="sku",="qty"\nB,2';

      await load(file, '--sku-column', '="sku"', '--available-column', '="qty"');

      assert.deepEqual(await available(), { A: 1, B: 2 });
    });

    it('reads a wrapped header, also if it is repeated', async () => {
      await load('="SKU",="available"\nA,1\n="SKU",="available"\nB,2');
      await load('="sku";"=""Qty"""\nC;3', '--available-column', 'qty');

      assert.deepEqual(await available(), { A: 1, B: 2, C: 3 });
    });

    for (const [what, row] of [
      ['a separator in a name', '="W1",="Bowl, red",="6",="70"'],
      ['a separator at the start of a name', '="W1",=", red",="6",="70"'],
      ['a separator after a doubled quote', '="W1",="Screen 24"", black",="6",="70"'],
      ['a separator that leaves no count', '="W1",="Bowl, red",="",="70"'],
      ['a separator in the SKU', '="W1, red",="Bowl",="6",="70"'],
      ['a separator in the count', '="W1",="Bowl",="6",="1,000"'],
      ['a separator after the count', '="W1",="Bowl",="6",="70",="red, large"'],
      ['a line break in a name', '="W1",="Bowl\nred",="6",="70",="5"'],
    ] as const) {
      it(`rejects a row with ${what}`, async () => {
        const file = `sku,name,price,available,note\nA,Cup,1,2\n${row}`;

        for (const separator of [',', ';']) {
          for (const flags of [[], ['--available-column', 'available']]) {
            const { exitCode, err } = await load(file.replaceAll(',', separator), ...flags);

            assert.match(err, /line 3 .*a separator or a line break cuts a wrapped cell/);
            assert.deepEqual([exitCode, await available()], [2, {}]);
          }
        }
      });
    }

    it('checks the row after a cell that is never closed', async () => {
      const { err } = await load(
        'sku,name,price,available,note\nA,Cup,1,2,="Wash\nB,="Cup, red",6,70',
      );

      assert.match(err, /line 3 .*cuts a wrapped cell after "Cup"/);
    });

    it('rejects a header with a separator in a name before the count', async () => {
      const { exitCode, err } = await load('="sku",="price, net",="available",="sold"\nA,6,70,3');

      assert.match(err, /line 1: .* cuts a wrapped cell after "price"/);
      assert.deepEqual([exitCode, await available()], [2, {}]);
    });

    for (const [what, row] of [
      ['a name whose = was removed', '="W1","Bowl, red",="70"'],
      ['a wrapped name that CSV has quoted', '="W1","=""Bowl,\nred""",="70"'],
      ['a formula that CSV has quoted', '="W1","=""Bowl ""&F2",="70"'],
      ['a name that ends in a quote', '="W1",="Pipe 12"",="70",=""'],
      ['an empty name', '="W1",="",="70",Pipe 12"'],
    ] as const) {
      it(`imports a row with ${what}`, async () => {
        const { err } = await load(`sku,name,available,note\n${row}`, '--sku-column', 'sku');

        assert.deepEqual([err, await available()], ['', { W1: 70 }]);
      });
    }
  });

  describe('with Shopify’s apostrophe before a number,', () => {
    const loadExport = (rows: string) => load(`Code,available\n${rows}`, '--sku-column', 'Code');

    for (const flags of [
      ['--sku-column', 'sku'],
      ['--available-column', 'available'],
    ] as const) {
      it(`drops it with ${flags[0]}, and keeps any other apostrophe`, async () => {
        const file = `sku,available\n'70312,1\n"'0088",2\n'80S-TEE,3\n'1.5,4\n="'9",5`;

        const { err } = await load(file, ...flags, ACCEPT);

        assert.deepEqual(err.match(/line \d+/g), ['line 6']);
        assert.deepEqual(await available(), {
          70312: 1,
          '0088': 2,
          "'80S-TEE": 3,
          "'1.5": 4,
          "'9": 5,
        });
      });
    }

    it('rejects a file that has the number with and without it', async () => {
      assert.match((await loadExport("70312,1\n'70312,2")).err, /line 3 .*also on line 2/);
    });

    it('warns for as long as a SKU that was stored with it has stock', async () => {
      const warning = /^warning: line 2 .* does not set the known "'70312".*\n$/;
      await put([{ sku: "'70312", available: 5 }]);

      assert.equal((await loadExport("'70312,3")).exitCode, 2);
      await put([{ sku: '70312', available: 3 }]);
      assert.match((await loadExport("'70312,2")).err, warning);
      assert.deepEqual(await available(), { "'70312": 5, 70312: 2 });

      await stock('set', "'70312", '0', '--available');
      assert.equal((await loadExport("'70312,1")).err, '');
    });
  });

  it('rejects a row in which the end of a count has become the SKU', async () => {
    assert.match(await rejected('available,sku,name\n1,000,B'), /line 2.*If you meant 1,000/);
  });

  it('sets the available units, whatever was sold before', async () => {
    await stock('set', 'A', '10');
    await reserve(6, 'A');

    const ran = await stock('set', 'A', '4', '--available');

    assert.equal(ran.out, 'A: 10 on hand, 6 reserved, 4 available\n');
    assert.deepEqual([(await reserve(4, 'A')).status, (await reserve(1, 'A')).status], [201, 422]);
  });

  it('asks which count is meant if units are reserved', async () => {
    await stock('set', 'DESK', '30');
    await reserve(28, 'DESK');

    const { exitCode, err } = await stock('set', 'DESK', '25');
    const both = await stock('set', 'DESK', '25', '--available', '--on-hand');

    assert.match(err, /--available leaves 25 to sell.*--on-hand .* leaves 0 to sell/s);
    assert.deepEqual([exitCode, both.exitCode, await available()], [2, 2, { DESK: 2 }]);
    await stock('set', 'DESK', '33', '--on-hand');
    assert.deepEqual(await available(), { DESK: 5 });
  });

  for (const flags of [['--csv'], []]) {
    it(`does not offer again what was sold since "list ${flags.join('')}"`, async () => {
      await load('sku,available\nA,5\nB,4');
      await reserve(2, 'A');
      const file = (await stock('list', ...flags)).out;
      await reserve(3, 'A');

      const [dry, real, again] = [
        await load(file, '--dry-run'),
        await load(file),
        await load(file),
      ];

      for (const { out } of [dry, real, again])
        assert.match(out, /^Unedited rows with orders .*: 1\.\n.*0 changed, 2 unchanged/);
      assert.deepEqual(await available(), { A: 0, B: 4 });
    });

    it(`does not undo a count that was set since "list ${flags.join('')}"`, async () => {
      await load('sku,available\nLAMP,10\nMUG,777');
      const file = (await stock('list', ...flags)).out.replace('777', '6');
      await stock('set', 'LAMP', '50', '--available');

      for (const more of [[], ['--dry-run'], [ACCEPT]]) {
        const err = await rejected(file, ...more);
        assert.match(err, /line 2 \("LAMP"\): its count has been set .* says 10, and 50 are/);
        assert.match(err, WAYS_OUT);
      }
      await load(file.replace(/^.*LAMP.*\n/m, ''));
      assert.deepEqual(await available(), { LAMP: 50, MUG: 6 });
      await load(file.replace(/r0\/10@[\dT:-]+Z/, ''));
      assert.deepEqual(await available(), { LAMP: 10, MUG: 6 });
    });
  }

  it('takes from an export without totals only the rows that change nothing', async () => {
    await load('sku,available\nA,10\nB,10');
    await reserve(3, 'A', 'B');
    const mark = `r0@${new Date().toISOString().slice(0, 19)}Z`;
    const fileOf = (count: number) =>
      `sku,available,order_saga_reserved\nA,10,${mark}\nB,${count},${mark}`;

    assert.match((await load(fileOf(7))).out, /0 changed, 2 unchanged/);
    assert.match(await rejected(fileOf(12)), /line 3 .*lacks the total.* says 12, and 7 are/);
  });

  it('does not undo a count that is set while the import waits for its row', async () => {
    await load('sku,available\nA,10');
    const file = (await stock('list', '--csv')).out;
    const colleague = await inventory.pool.connect();
    await colleague.query('begin; update stock set on_hand = 50');
    const importing = load(`${file}NEW,1,`);
    await until(async () => (await lockWaiters(inventory.pool)) === 1);

    await colleague.query('commit');
    colleague.release();

    assert.match(
      (await importing).err,
      /"A" is ambiguous: .* says 10, and 50 are.* Nothing changed/,
    );
    assert.deepEqual(await available(), { A: 50 });
  });

  it('names the release as the cause if the service does not know a field', async () => {
    const detail = 'body/items/0/exported has the unknown field onHand';
    const service = await startServer(({ method }, response) => {
      response.writeHead(method === 'POST' ? 400 : 200, { 'content-type': 'application/json' });
      response.end(JSON.stringify(method === 'POST' ? { detail } : { items: [] }));
    });
    const file = join(folder, 'stock.csv');
    await writeFile(file, 'sku,available,order_saga_reserved\nA,1,r0/1');

    const ran = await command({ INVENTORY_URL: service.url }, ['stock', 'import', file]).finally(
      service.close,
    );

    assert.equal(ran.exitCode, 3);
    assert.match(ran.err, /onHand\n.*Nothing changed.* the bundled service of this release/);
  });

  describe('with a row of an export whose SKU has 50 on hand and 30 reserved,', () => {
    const cellOf = (reserved: number, minutesAgo?: number) =>
      minutesAgo === undefined
        ? `r${reserved}/50`
        : `r${reserved}/50@${new Date(Date.now() - minutesAgo * 60_000).toISOString().slice(0, 19)}Z`;
    const fileOf = (count: number, cell: string) =>
      `sku,available,order_saga_reserved\nA,${count},${cell}\nNEW,6,r2`;

    beforeEach(async () => {
      await put([{ sku: 'A', available: 50 }]);
      await reserve(30, 'A');
    });

    for (const [what, count, reserved, minutesAgo, expected, says] of [
      ['leaves an unedited one', 50, 0, 120, 20, /^Unedited rows .*: 1/m],
      ['leaves an unedited one after a restock', 16, 34, 1, 20, /^Unedited rows .*: 1/m],
      ['leaves the 0 of a SKU that was oversold', 0, 55, 1, 20, /^Unedited rows .*: 1/m],
      ['sets an old one without orders since', 7, 30, undefined, 7, /1 changed/],
      ['subtracts the sales from a recent one', 60, 10, 59, 40, /^Edited rows .*: 1/m],
      ['adds the returns to a recent one', 26, 34, 1, 30, /^Edited rows .*: 1/m],
      ['takes a recent one down to 0', 30, 0, 1, 0, /^Edited rows .*: 1/m],
      ['leaves an old one that has what is available now', 20, 0, 61, 20, /0 changed/],
      ['takes one without a time as old', 20, 0, undefined, 20, /0 changed/],
    ] as const) {
      it(`${what}, as its dry run says`, async () => {
        const file = fileOf(count, cellOf(reserved, minutesAgo));

        const dry = await load(file, '--dry-run');
        const real = await load(file);

        assert.match(real.out, says);
        assert.ok(dry.out.replace('Dry run, nothing was applied', 'Imported').endsWith(real.out));
        assert.deepEqual(await available(), { A: expected, NEW: 6 });
        assert.match((await load(file)).out, /0 new, 0 changed/);
      });
    }

    it('finds its column also if a spreadsheet has written its name as words', async () => {
      await load(fileOf(50, cellOf(0, 1)).replace('order_saga_reserved', 'Order Saga Reserved'));

      assert.deepEqual(await available(), { A: 20, NEW: 6 });
    });

    for (const [what, count, reserved, minutesAgo, afterOrders] of [
      ['a recent one that has what is available now', 20, 0, 1, -10],
      ['such a one whose other reading is above 0', 20, 25, 1, 15],
      ['a recent one that would go below 0', 29, 0, 1, -1],
      ['an old one with another count', 60, 0, 61, 30],
      ['such a one without a time', 60, 0, undefined, 30],
    ] as const) {
      it(`rejects ${what}, with both readings and the way out`, async () => {
        const file = fileOf(count, cellOf(reserved, minutesAgo));

        for (const flags of [[], ['--dry-run'], [ACCEPT]]) {
          const err = await rejected(file, ...flags);
          assert.match(err, new RegExp(`line 2 .* ${count} are available.* ${afterOrders} are`));
          assert.match(err, WAYS_OUT);
        }
        await load(fileOf(count, ''));

        assert.deepEqual(await available(), { A: count, NEW: 6 });
      });
    }
  });

  it('rejects a count that an order makes ambiguous while the import waits for its row', async () => {
    await load('sku,available\nA,10');
    const order = await inventory.pool.connect();
    await order.query('begin; update stock set reserved = 3');
    const importing = load('sku,available,order_saga_reserved\nA,20,r0/10\nNEW,1,');
    await until(async () => (await lockWaiters(inventory.pool)) === 1);

    await order.query('commit');
    order.release();

    assert.match((await importing).err, /"A" is ambiguous: it has had orders.* Nothing changed/);
    assert.deepEqual(await available(), { A: 7 });
  });

  for (const [what, file, ...flags] of [
    [
      'a description of two lines',
      'sku,description,available\nA,"Blue, glazed\nHand wash, then dry",12',
    ],
    ['a space after the SKU', 'sku,name,available,reorder\nA, Blue jug,12,2'],
    [
      'Shopify’s HTML',
      'Handle,Title,Body (HTML),Vendor,Variant SKU,Variant Inventory Qty,Variant Price,Status\n' +
        'cup,Cup,"<p>Blue, glazed, light, round, and sturdy</p>\n<p>Hand wash, rinse, dry</p>",Kiln,A,12,9.00,active',
      ...['--sku-column', 'Variant SKU', '--available-column', 'Variant Inventory Qty'],
    ],
  ] as const) {
    it(`imports a row with ${what}`, async () => {
      const { err } = await load(file, ...flags);

      assert.deepEqual([err, await available()], ['', { A: 12 }]);
    });
  }

  for (const [file, ...flags] of [
    ['sku,name,available\nA,"Best, big mug,5\nC,Pipe 12",7'],
    ['sku,name,qty\nTEE,"Best tee,\nC,Pipe 12",7', '--available-column', 'qty'],
    ['sku,name,available\nTEE,"Best tee,\nC,Pipe 12",7'],
    ['sku,name,available,note\nA,"Best mug,5\nC,Pipe 12",7,x'],
    ['sku,name,available,note\nA,"Best mug,5\nC,Pipe 12",7,x', '--sku-column', 'sku'],
    ['sku,available,name,note\nA,5,"Best mug\nC,7,Pipe 12"', '--sku-column', 'sku'],
  ] as const) {
    it(`rejects the joined rows of ${JSON.stringify(file)}`, async () => {
      assert.match(await rejected(file, ...flags), /a quote opens a cell that ends on line 3/);
    });
  }

  it('advises to remove a repeated row, and doubts it under --sum-rows', async () => {
    const file = 'sku,place,available\nA,Brno,5\nA,Brno,5\nB,Brno,0\nB,Brno,0\nC,Brno,1\nC,Graz,1';

    assert.match(await rejected(file), /also on line 2\. Remove the wrong row\..*--sum-rows/);
    const err = await rejected(file, '--sum-rows');
    const { out } = await load('sku,available\nA,5\nA,5\nA,5\nB,1', '--sum-rows');

    assert.deepEqual(err.match(/line \d .*repeats line \d/g), [
      'line 3 ("A"): the row repeats line 2',
    ]);
    assert.match(out, /^SKUs whose rows are added up: 1\.$/m);
    assert.deepEqual(await available(), { A: 15, B: 1 });
  });

  it('subtracts a reservation that commits while an export waits for its row', async () => {
    await load('sku,available\nA,10');
    const file = (await stock('list', '--csv')).out;
    const order = await inventory.pool.connect();
    await order.query('begin; update stock set reserved = 3');
    const importing = load(file.replace('A,10', 'A,20'));
    await until(async () => (await lockWaiters(inventory.pool)) === 1);

    await order.query('commit');
    order.release();

    assert.match((await importing).out, /adjusted for orders since the export: 1/);
    assert.deepEqual(await available(), { A: 17 });
  });

  it('prints every changed count in a dry run, and counts most new SKUs', async () => {
    const rows = (name: string, units: number) =>
      Array.from({ length: 30 }, (_, index) => `${name}${index},${units}\n`).join('');
    await load(`sku,available\n${rows('A', 1)}${rows('B', 1)}`);

    const { out } = await load(
      `sku,available\n${rows('N', 1)}${rows('A', 2)}${rows('B', 1)}`,
      '--dry-run',
    );

    assert.equal(out.match(/^[A-Z](?=\d)/gm)?.join(''), 'A'.repeat(30) + 'N'.repeat(20));
    assert.match(out, /and 10 more new.*\n.*30 new, 30 changed, 30 unchanged/);
  });

  it('counts a reservation that commits while a count waits for its row', async () => {
    await load('sku,available\nA,10\nB,10');
    const order = await inventory.pool.connect();
    await order.query('begin; update stock set reserved = 3');
    const counting = Promise.all([
      stock('set', 'A', '4', '--available'),
      load('sku,available\nB,10'),
    ]);
    await until(async () => (await lockWaiters(inventory.pool)) === 2);

    await order.query('commit');
    order.release();
    await counting;

    assert.deepEqual(await available(), { A: 4, B: 10 });
  });

  it('shows the changes in a dry run, and applies them without it', async () => {
    await load('sku,available\nA,10\nB,1\nD,9');
    await reserve(6, 'A');
    const file = 'sku,available\nA,5\nB,1\nC,0';

    const dry = await load(file, '--dry-run');
    assert.deepEqual(await available(), { A: 4, B: 1, D: 9 });
    const real = await load(file);

    assert.equal(
      dry.out,
      'A: 4 → 5\nC: new → 0\nDry run, nothing was applied: 1 new, 1 changed, 1 unchanged.\n',
    );
    assert.equal(real.out, 'Imported: 1 new, 1 changed, 1 unchanged.\n');
    assert.deepEqual(await available(), { A: 5, B: 1, C: 0, D: 9 });
  });

  it('applies no row if the database rejects the last', async () => {
    await load('sku,available\nA,1\nZ,1');
    await inventory.pool.query(`update stock set reserved = 2e9 where sku = 'Z'`);

    const ran = await load('sku,available\nA,2\nNEW,2\nZ,1000000000');

    assert.match(ran.err, /must add up to less than/);
    assert.deepEqual([ran.exitCode, await available()], [3, { A: 1, Z: 0 }]);
  });

  it('does not deadlock with orders or other imports, and lists more than a page', async () => {
    const skus = Array.from({ length: 2_500 }, (_, index) => `${'aB_'[index % 3]}-${index}`);
    const counts = (units: number) => skus.map((sku) => ({ sku, available: units }));
    await put(counts(100).slice(0, 1_000));

    const responses = await Promise.all([
      put(counts(200)),
      put(counts(300).reverse()),
      ...Array.from({ length: 20 }, (_, at) =>
        reserve(1, ...skus.slice(at * 40, at * 40 + 200).reverse()),
      ),
    ]);

    assert.deepEqual(new Set(responses.map(({ status }) => status)), new Set([200, 201]));
    assert.equal(Object.keys(await available()).length, skus.length);
  });

  for (const flags of [['--csv'], []]) {
    it(`imports any SKU that "list ${flags.join('')}" prints, and prints no formula`, async () => {
      const skus = [
        ...['=1+1', "'=1+1", "''@a", '-5', 'a;=1', 'a\n\n+1', '\tx', "'\tx", '="007"', "'plain"],
        ...[' a', 'a ', ' ', '\u00a0a', 'a,b', 'a|b', '12" pipe', '"q"\r\nr', '\u001b[2J', '..'],
        ...['sku', 'Total', "'Total", '4.1E+12', '007', '緑茶', '=\ufffd', '😀'.repeat(255)],
      ];
      await put(skus.map((sku, index) => ({ sku, available: index })));
      const before = await available();
      const { out } = await stock('list', ...flags);
      const same = await load(out);
      await inventory.pool.query('delete from stock');
      await load(out, ACCEPT);

      assert.deepEqual(
        [same.err, same.out],
        ['', `Imported: 0 new, 0 changed, ${skus.length} unchanged.\n`],
      );
      assert.equal(Object.keys(before).length, skus.length);
      assert.deepEqual(await available(), before);
      assert.doesNotMatch(out, /(?:^|[,;\t])[\s"]*[=+@-]/m);
    });
  }

  const CLEAN = 'sku,available\nCAFÉ,1200\n007,0\n';
  for (const [what, content] of Object.entries({
    'semicolons and Windows line ends': '\ufeffsep=;\r\nSKU;Available\r\nCAFÉ;1.200,00\r\n007;0,0',
    'tabs in UTF-16': Buffer.from(`\ufeff${CLEAN.replaceAll(',', '\t')}`, 'utf16le'),
    'empty cells between tabs': 'name\tsku\tnote\tavailable\n\t"CAFÉ"\t\t1200\n\t007\t\t0',
    'exponents that hide no digit': 'sku,available\nCAFÉ,1.200E+03\n007,0.0E+00',
    'a long title': 'Count\n'.repeat(200) + CLEAN,
    'a title and empty rows':
      'Count, "May"; sku\n,,\n\nsku,available,\n\nCAFÉ,1 200,\n,,\n007,0,\n',
    'other columns': 'Available ,Name, SKU\n1200,"two\nlines", CAFÉ \n0,12" pipe,="007"\n',
    'a repeated header': 'sku|available\rCAFÉ|1200\rsku|available\r007|0e+00\r',
  })) {
    it(`reads a file with ${what}`, async () => {
      const { exitCode, err } = await load(content);

      assert.equal(exitCode, 0, err);
      assert.deepEqual(await available(), { CAFÉ: 1_200, '007': 0 });
    });
  }

  for (const [encoding, bytes, sku] of [
    ['windows-1250', '\xc8AJ-1', 'ČAJ-1'],
    ['windows-1251', '\xca\xd0-100', 'КР-100'],
    ['windows-1252', '5\x80', '5€'],
    ['shift_jis', '\x83\x79\x83\x93', 'ペン'],
    ['euc-kr', '\x8c\x63', '똠'],
    ['big5', '\x87\x40', '䏰'],
  ] as const) {
    it(`reads a SKU in ${encoding} only with --encoding`, async () => {
      await put([{ sku, available: 9 }]);
      const file = Buffer.from(`sku,available\n${bytes},0`, 'latin1');

      assert.match(await rejected(file, ACCEPT), /line 2 .*invalid bytes.*--encoding/);
      const { err } = await load(file, '--encoding', encoding);

      assert.deepEqual([err, await available()], ['', { [sku]: 0 }]);
    });
  }

  it('rejects invalid bytes in a count or a needed name, and ignores them elsewhere', async () => {
    const bytes = (text: string) => Buffer.from(text, 'latin1');

    assert.match(await rejected(bytes('sku,available\nA,1\xa0200')), /line 2 .*--encoding/);
    assert.match(
      await rejected(bytes('\nRéf,available\nA,1'), '--sku-column', 'Réf'),
      /line 2 .*--encoding/,
    );
    const { err } = await load(bytes('sku,libellé,available\nA,Café,1'));

    assert.deepEqual([err, await available()], ['', { A: 1 }]);
  });

  it('reads characters of several bytes throughout a long file', async () => {
    const skus = Array.from({ length: 300 }, (_, index) => `${index}${'😀'.repeat(200)}`);
    const file = `\ufeffsku,available\n${skus.map((sku) => `${sku},1\n`).join('')}`;

    for (const encoding of ['utf8', 'utf16le'] as const)
      assert.equal((await load(Buffer.from(file, encoding))).err, '');

    assert.deepEqual(Object.keys(await available()).sort(), skus.sort());
  });

  it('prefers a byte order mark to --encoding, and rejects an unknown encoding', async () => {
    assert.match(await rejected(CLEAN, '--encoding', 'ansi'), /--encoding ansi is unknown/);
    await load(`\ufeff${CLEAN}`, '--encoding', 'windows-1250');

    assert.deepEqual(await available(), { CAFÉ: 1_200, '007': 0 });
  });

  for (const [rows, says] of [
    ['B,"1,050"', /line 4 \("B"\): available is ambiguous/],
    ['B,1.050', /line 4 \("B"\): available is ambiguous.* 1 and a fraction, or 1050\./],
    ['B,19.000', /"19.000" can mean 19, or 19000\. Write the whole number that you mean/],
    ['B,1,050', /line 4 .*more cells than the header/],
    ['B,1.5\nC,-1\nD,\nE', /line 4 .*whole number.*\nline 5 .*\nline 6 .*\nline 7 /],
    ['B,1.23E+05', /line 4 .*whole number/],
    ['B,4.55E+01', /line 4 .*whole number/],
    ['B,1000000001', /line 4 .*from 0 to 1000000000/],
    [',1', /line 4: sku must have 1 to 255/],
    ['B,1\nB,1', /line 5 .*also on line 4/],
    ['4.00638E+12,1', /line 4 .*a spreadsheet/],
    ['Total,1', /line 4 .*a spreadsheet/],
    ['"B,1\nC,2', /line 4: a quote is not closed/],
    ['1" B,1\n"C,1\n"D",2', /line 5: a quote is not closed/],
  ] as const) {
    it(`names the bad row in ${JSON.stringify(rows)}, and changes nothing`, async () => {
      const ran = await load(`sku,available\r\n"A\r\n",1\r\n${rows}`);

      assert.match(ran.err, says);
      assert.deepEqual([ran.exitCode, await available()], [2, {}]);
    });
  }

  for (const [content, says] of [
    ['', /no header row/],
    ['sku,quantity\nA,1', /no header row with the columns sku and available/],
    ['sku,available,Available\nA,1,2', /line 1: two columns are named available/],
    ['PK\x03\x04', /save it as CSV/],
  ] as const) {
    it(`rejects the file ${JSON.stringify(content)}`, async () => {
      assert.match((await load(content)).err, says);
    });
  }

  for (const [known, written] of [
    ['40117', "'40117"],
    ['40117', '40117.0'],
    ['MUG-1', 'MUG-1 '],
    ['MUG-1 ', 'MUG-1'],
    ['MUG-5', 'mug-5'],
    ['MUG-5', 'ＭＵＧ–5\u200b'],
    ['CAFÉ', 'CAFE\u0301'],
    ['0042', '42'],
    ['42', "'0042"],
    ['MUG 5', 'MUG5'],
    ["O'NEIL", 'ONEIL'],
    ['1234', '1.234'],
    ['1.10', '1.1'],
  ] as const) {
    it(`rejects the new SKU "${written}" beside "${known}", unless it is accepted`, async () => {
      await put([{ sku: known, available: 5 }]);
      const file = `sku,available\n\n"${written}",0`;

      for (const flags of [[], ['--dry-run']])
        assert.match(await rejected(file, ...flags), /^line 3 .* looks like the known/m);
      await load(file, ACCEPT);

      assert.deepEqual(await available(), { [known]: 5, [written]: 0 });
    });
  }

  it('shows an invisible difference as code points', async () => {
    await put([{ sku: 'CAFÉ', available: 5 }]);

    const err = await rejected('sku,available\nCAFE\u0301,0\nCAFÉ\u200b,0');

    assert.ok(err.includes(String.raw`"CAFE\u{301}" looks like the known "CAF\u{c9}"`), err);
    assert.ok(err.includes(String.raw`"CAFÉ\u{200b}" looks like the known "CAFÉ"`), err);
  });

  it('rejects similar SKUs in one file only while they are new', async () => {
    const file = "sku,available\n0042,1\n42,2\n'7,3";

    assert.match(await rejected(file), /line 3 .*"0042" on line 2.*\n.*line 4 .*apostrophe/);
    await load(file, ACCEPT);
    assert.equal((await load(file)).err, '');
  });

  it('warns again about an apostrophe that an earlier import has stored', async () => {
    await load("sku,available\n'40117,1\n40117,1", ACCEPT);

    assert.match((await load("sku,available\n'40117,0")).err, /known "40117"/);
    assert.equal((await load('sku,available\n40117,0')).err, '');
  });

  for (const [content, lines] of [
    ['sku,available,name\nA,1,000', ['line 2']],
    ['sku,available,name,note\nB,2,Mug,\nA,1,250,Pen\nC,3,1984,', ['line 3']],
    ['sku,available,price\nA,1,000\nB,2,250', ['line 2']],
    ['sku,available,Preis\nA,1,250\nB,2,99', null],
    ['sku;available;name\nA;1;000', null],
    ['available,sku\n1,A\n1,007', null],
  ] as const) {
    it(`suspects a split count on ${lines?.[0] ?? 'no line'} of ${JSON.stringify(content)}`, async () => {
      const { err } = await load(content);

      assert.deepEqual(
        [err.match(/line \d+/g), (await available())['A']],
        [lines, lines ? undefined : 1],
      );
    });
  }

  it('stops at the row after the limit, before a later error', async () => {
    const rows = Array.from({ length: 250_001 }, (_, index) => `A${index},1\n`).join('');

    assert.match((await load(`sku,available\n${rows}"B`)).err, /more than 250000 rows/);
  });

  it('rejects a file above the size limit, and a row that does not end', async () => {
    const file = join(folder, 'large.csv');
    await writeFile(file, 'sku,available\n"A,1\n');
    await truncate(file, 120_000_001);

    const { exitCode, err } = await stock('import', file);

    assert.deepEqual([exitCode, /larger than 120 MB/.test(err)], [2, true]);
    assert.match(
      await rejected(`sku,available\nA,1\n"${'B,1\n'.repeat(1_500_000)}`),
      /line 3: a quote is not closed .* over 5000000 characters/,
    );
  });

  it('counts empty rows as lines only, and meets a late quote', async () => {
    const empty = '\r\n,,\r\n'.repeat(130_000);

    const { err } = await load(`sku,available\nA,1\n${empty}a,2\n1" É,3`, ACCEPT);

    assert.match(err, /line 260003 \("a"\)/);
    assert.deepEqual(await available(), { A: 1, a: 2, '1" É': 3 });
  });

  for (const [sku, count] of [
    ['Variant SKU', 'Variant Inventory Qty'],
    ['SKU', 'Available (not editable)'],
    ['SKU', 'Available'],
  ] as const) {
    it(`suggests the column options for "${count}", and then skips rows without a SKU`, async () => {
      const file = `Handle,${sku},${count}\nmug,MUG,4\nmug,,\n,,\ncard," ",7\n`;
      const flags = ['--sku-column', sku, '--available-column', count.toUpperCase()];

      const plain = await load(file);
      const imported = await load(file, ...flags);

      assert.match(plain.err, /--sku-column NAME and --available-column NAME/);
      assert.equal(
        imported.out,
        'Imported: 1 new, 0 changed, 0 unchanged, 2 skipped without a SKU.\n',
      );
      assert.equal(jsonOf(await load(file, ...flags, '--json'))['skipped'], 2);
      assert.deepEqual([plain.exitCode, await available()], [2, { MUG: 4 }]);
    });
  }

  for (const [column, says] of [
    ['Available', /two different columns/],
    ['', /two different columns/],
    ['Code', /no header row with the columns Code and available/],
    ['Barcode', /Barcode is empty in every row/],
  ] as const) {
    it(`rejects --sku-column "${column}"`, async () => {
      const { exitCode, err } = await load('sku,available,barcode\nA,1,', '--sku-column', column);

      assert.match(err, says);
      assert.equal(exitCode, 2);
    });
  }
});
