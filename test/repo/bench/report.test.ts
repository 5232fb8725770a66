import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { Phase } from '../../../bench/phase.ts';
import { DETAILS, fillPage, SUMMARY } from '../../../bench/report/page.ts';
import { ratioTable } from '../../../bench/report/ratios.ts';
import { sizingSection } from '../../../bench/report/sizing.ts';
import type { Results, Row } from '../../../bench/results.ts';
import { orders, REPLAYS, shop, SIZING, soldOut } from '../../../bench/systems/catalog.ts';
import type { SystemName } from '../../../bench/systems/catalog.ts';

const row = (system: SystemName, phase: Phase, figures: Partial<Row>): Row => ({
  system,
  round: 1,
  ...phase,
  p50Ms: 1,
  p99Ms: 1,
  perSecond: 1,
  requests: 1,
  samples: 1,
  accepted: 0,
  calls: 2,
  cpuMs: 1,
  memoryMb: 1,
  ...figures,
});

describe("the benchmark's report:", () => {
  it('scales the cost per order, and names the busiest process', () => {
    const cpuMsByPart = { temporal: 20, postgres: 40, api: 5, worker: 10 };
    const text = sizingSection([
      row('ours-postgres', SIZING, { cpuMsByPart, writtenKb: 512 }),
      row('ours', SIZING, { actions: 5 }),
      row('ours-local', SIZING, { actions: 4 }),
    ]).replaceAll('\n', ' ');

    assert.match(text, /Postgres cores \| 0\.4\/– \| 4\/– \| 40\/– /);
    assert.match(text, /Disk writes, MB\/s \| 5\/– \| 50\/– \| 500\/– /);
    assert.match(text, /about 1\.9 cores in all to reach Stripe's limit/);
    assert.match(text, /bottleneck is Postgres CPU: in regular mode, one core serves 25 orders/);
    assert.match(text, /allows 100 orders\/s, or 125 in local mode/);
  });

  it('divides the CPU of a sold-out order by that of a confirmed one under the same load, within a round', () => {
    const text = sizingSection([
      row('ours', SIZING, { cpuMs: 10 }),
      row('ours', orders(0, 100), { cpuMs: 100 }),
      row('ours', soldOut(4), { cpuMs: 900 }),
      row('ours', soldOut(100), { cpuMs: 150 }),
      row('ours', soldOut(100), { cpuMs: 900, round: 2 }),
      row('ours-local', orders(0, 100), { cpuMs: 50 }),
      row('ours-local', soldOut(100), { cpuMs: 95 }),
    ]).replaceAll('\n', ' ');

    assert.match(text, /takes 1\.5 times the CPU of a confirmed one\*\*, or 1\.9 times in local/);
  });

  it('divides Order Saga by each other system under the same load, within a round', () => {
    const text = ratioTable([
      row('ours', orders(0, 100), { perSecond: 20 }),
      row('ours', orders(0, 100), { perSecond: 900, round: 2 }),
      row('bare', orders(0, 100), { perSecond: 25 }),
      row('dbos', orders(0, 100), { perSecond: 100 }),
      row('restate', orders(400, 100), { perSecond: 100 }),
    ]);

    assert.match(text, /Orders\/s at 0 ms, 100 \| 0\.80 \| – \| 0\.20 \| – \|/);
  });

  it('shows a failure on both pages beside the other results, and replaces only the generated parts', () => {
    const results: Results = {
      meta: { machine: {}, versions: { node: '18.1.0' }, isComplete: false } as Results['meta'],
      failures: [
        { system: 'dbos', round: 1, phases: [orders(0, 4)], message: 'it ended\nits log' },
      ],
      rows: [
        row('restate', orders(0, 4), { p50Ms: 12.3, p99Ms: 1_234 }),
        row('restate', REPLAYS, { perSecond: 2_500 }),
        row('ours', shop(4), { p50Ms: 500, p99Ms: 900 }),
        row('ours', shop(100), { perSecond: 20, actions: 5.5, cpuMs: 90 }),
        row('dbos', soldOut(4), { refundMs: { p50: 20.4, p99: 41 } }),
        row('dbos', soldOut(100), { perSecond: 70, calls: 3, refundMs: { p50: 600, p99: 1_100 } }),
      ],
    };
    const [summary = '', details = ''] = [SUMMARY, DETAILS].map((page) => {
      const text = fillPage(page, readFileSync(page.path, 'utf8'), results);
      assert.equal(fillPage(page, text, results), text);
      return text;
    });

    for (const text of [summary, details].map((one) => one.replaceAll('\n', ' '))) {
      assert.match(text, /Failed:\*\* dbos, round 1 \(0 ms, 4 in flight\): `it ended`/);
      assert.match(text, /The run did not finish/);
      assert.match(text, /image runs Node \d+, so figures from Node 18.1.0/);
    }
    assert.match(summary, /\| Orders\/s at 0 ms, 100 \| – \|/);
    assert.match(summary, /\| Postgres cores \| –\/– \|/);
    assert.match(summary, /^## Comparison$/m);
    assert.match(details, /\| Restate \| 12\/1,234 \| – \|/);
    assert.match(details, /\| Restate \| – \| – \| – \| 2,500 \|/);
    assert.match(details, /regular\*\* \| 500\/900 \| 20 \| 2 \| 5.5 \| 90 \| – \|/);
    assert.match(details, /\| DBOS \| 70 \| 3 \| – \| 1 \| 20\/41 \| 600\/1,100 \|/);
    assert.match(details, /^## Method$/m);
  });
});
