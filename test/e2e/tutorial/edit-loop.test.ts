import assert from 'node:assert/strict';
import { chmodSync, readFileSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import { temporaryFolder } from '../../support/cleanup.ts';
import { freePort } from '../../../src/platform/http/free-port.ts';
import { ORDER } from '../../faults/orders.ts';
import { ROOT } from '../../support/build.ts';
import { attachDebugger } from '../../support/debugger.ts';
import { READY, stackEnvironment, stackOf } from '../../support/launched-stack.ts';
import { copyCheckout } from '../../support/packages.ts';
import type { TestProcess } from '../../support/process.ts';
import { until } from '../../support/until.ts';
import { apiClient, probe } from '../../support/wire.ts';
import { openTerminal, stop } from './reader.ts';

const WORKFLOW = { file: 'src/workflows/place-order.ts', at: "await saga.step('inventory'" };
const ACTIVITY = { file: 'src/activities/payment.ts', at: 'const { paymentCustomer, returnUrl' };
const FAKE_ACTIVITY = { file: 'test/support/world.ts', at: 'const instead = ' };
type Place = typeof WORKFLOW;

const ONE_TEST = "test/workflows/place-order.test.ts -g 'in reverse order'";

const textOf = (file: string) => readFileSync(join(ROOT, file), 'utf8');
const lineOf = ({ file, at }: Place) =>
  textOf(file)
    .split('\n')
    .findIndex((line) => line.includes(at));
const frameOf = (place: Place) => `${place.file}:${lineOf(place) + 1}:`;
const linesOf = (...places: Place[]) =>
  Object.fromEntries(places.map((one) => [one.file, lineOf(one)]));

// Each test depends on the previous one.
describe('the edit loop, in a copy of the checkout,', function () {
  this.timeout(240_000);
  this.bail(true);
  let folder: string;
  let env: Awaited<ReturnType<typeof stackEnvironment>>;
  let terminal: TestProcess;

  before(async () => {
    folder = temporaryFolder('edit-loop');
    chmodSync(folder, 0o711);
    env = await stackEnvironment();
    await copyCheckout(folder);
    symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  });

  /** Inserts code into the original file, saves it as an editor does, and waits for a text. @returns the new output. */
  async function save({ file, at }: Place, code: string, awaited: string) {
    const from = terminal.output().length;
    writeFileSync(join(folder, 'unsaved'), textOf(file).replace(at, code + at));
    renameSync(join(folder, 'unsaved'), join(folder, file));
    await terminal.waitUntil(() => terminal.output().includes(awaited, from));
    return terminal.output().slice(from);
  }

  describe('npm run dev', () => {
    const RESTARTED = 'app was restarted';
    let api: ReturnType<typeof apiClient>;
    let orderId: string;
    let debugPort: number;
    let servers: unknown;

    const place = async () =>
      String((await api.post(ORDER, { headers: { prefer: 'respond-async' } })).json['orderId']);
    const untilStatus = (status: string) =>
      until(async () => (await api.get(`/orders/${orderId}`)).json['status'] === status);
    const payments = () => probe(`http://127.0.0.1:${env['PAYMENT_PORT']!}`).kinds(orderId);
    const otherProcesses = async () => ({
      ...(await stackOf(env.DATA_DIR)).roles,
      api: 0,
      worker: 0,
    });

    before(async () => {
      debugPort = await freePort();
      api = apiClient(`http://127.0.0.1:${env['PORT']!}`);
      terminal = openTerminal('TEMPORAL_DEBUG=1 npm run dev', folder, {
        ...env,
        NODE_OPTIONS: `--inspect-port=${debugPort}`,
      });
      await terminal.prints(READY);
      servers = await otherProcesses();
    });
    after(() => stop(terminal));

    it('stops at a breakpoint in the workflow and in an activity', async () => {
      const { hits, detach } = await attachDebugger(debugPort, linesOf(WORKFLOW, ACTIVITY));

      orderId = await place();
      await untilStatus('confirmed');
      detach();

      assert.deepEqual([...hits], [ACTIVITY.file, WORKFLOW.file]);
    });

    it('keeps the last good code after a syntax error or a missing import', async () => {
      for (const code of ['(;', "import('./missing.js');"]) {
        assert.ok((await save(ACTIVITY, code, 'keeps running')).includes(frameOf(ACTIVITY)));
        assert.equal((await api.post(ORDER)).status, 201);
      }
    });

    it('prints a bug in an activity with its line, and the order continues after the fix', async () => {
      await save(ACTIVITY, 'charge.card.brand;', RESTARTED);
      orderId = await place();

      await terminal.prints('It is retried');
      assert.match(
        terminal.stdout(),
        new RegExp(`has a bug: TypeError.*'brand'.*\n.*${frameOf(ACTIVITY)}`),
      );
      await save(ACTIVITY, '', RESTARTED);
      await untilStatus('confirmed');
    });

    it('prints a bug in the workflow once, and the runbook’s query finds its order', async () => {
      await save(WORKFLOW, 'charge.address.country;', RESTARTED);
      orderId = await place();

      const connection = await Connection.connect({
        address: `127.0.0.1:${env['TEMPORAL_PORT']!}`,
      });
      const { workflow } = new Client({ connection });
      const query = /^- Bugs: `(.*)`$/m.exec(textOf('docs/alerts.md'))![1];
      await until(async () => (await workflow.count(query)).count === 1);
      await connection.close();
      const notice = new RegExp(`task fails: TypeError.*'country'.*\n.*${frameOf(WORKFLOW)}`, 'g');
      assert.equal(terminal.output().match(notice)?.length, 1, terminal.output());
    });

    it('prints the next bug of that order, and confirms it after the fix', async () => {
      await save(WORKFLOW, 'charge.address.city;', "'city'");
      await save(WORKFLOW, '', RESTARTED);

      await untilStatus('confirmed');
      assert.deepEqual(await payments(), ['charge']);
    });

    it('prints that an open order does not replay, and a cancel ends it', async () => {
      const pending = await api.post({ ...ORDER, paymentMethod: 'pm_requires_action' });
      orderId = String(pending.json['orderId']);
      const timer = 'await new Promise((resolve) => setTimeout(resolve, 1));';
      await save({ ...WORKFLOW, at: "await saga.step('payment'" }, timer, RESTARTED);
      // Only a workflow task replays the order, and its first poll may have come before the restart.
      await api.send(`/orders/${orderId}/wake`, { body: {} });
      await terminal.prints('Nondeterminism');

      await openTerminal(`node bin/order-saga.js cancel ${orderId}`, folder, env).exitCode;

      await untilStatus('cancelled');
    });

    it('recovers from code that stops the app, and has restarted nothing else', async () => {
      const top = { ...ACTIVITY, at: 'const DECLINE' };
      await save(top, "throw new Error('at the top');", 'Restarting in');
      await save(top, '', RESTARTED);
      await save(WORKFLOW, '', RESTARTED);

      assert.deepEqual(await otherProcesses(), servers);
    });
  });

  describe('a test', () => {
    afterEach(() => stop(terminal));

    it('runs again on the new code, and shows a bug with its line', async () => {
      const WAITING = 'Waiting for an edit';
      terminal = openTerminal(`npm run test:watch -- ${ONE_TEST}`, folder, env);
      await terminal.prints(WAITING);

      for (const place of [WORKFLOW, FAKE_ACTIVITY]) {
        assert.match(
          await save(place, '({}).address.country;', WAITING),
          new RegExp(`1 failing.*TypeError.*'country'.*${frameOf(place)}`, 's'),
        );
        assert.match(await save(place, '', WAITING), /1 passing/);
      }
    });

    it('stops at a breakpoint in the workflow and in an activity', async () => {
      const port = await freePort();
      terminal = openTerminal(
        `TEMPORAL_DEBUG=1 npx mocha -n inspect-brk=${port} --timeout 0 ${ONE_TEST}`,
        folder,
        env,
      );
      const { hits, detach } = await attachDebugger(port, linesOf(WORKFLOW, FAKE_ACTIVITY));

      await terminal.prints('1 passing');
      detach();

      assert.deepEqual(hits, new Set([FAKE_ACTIVITY.file, WORKFLOW.file]));
    });
  });
});
