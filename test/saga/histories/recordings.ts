/** What `test/workflows/histories/record.ts` records of the library: the kinds of steps that an order does not have. */
import { once } from 'node:events';
import type { WorkflowHandle } from '@temporalio/client';
import { repairWorkflowId } from '../../../src/saga/common/index.ts';
import { pending } from '../../../src/saga/model/index.ts';
import type { SaleRig } from '../../support/sale-rig.ts';
import { broken, taken } from '../../support/sale-services.ts';
import { gate, soldOut } from '../../support/tour-rig.ts';
import type { TourRig } from '../../support/tour-rig.ts';
import { independentTourSaga } from '../../support/tour-workflows.ts';
import { reject } from '../../support/trip-rig.ts';
import { until } from '../../support/until.ts';

export const TOUR_HISTORIES = new URL('./', import.meta.url);

/** Brings a workflow to the point from which it ends by itself. */
type Play = (rig: TourRig) => Promise<WorkflowHandle>;

const OPERATOR = { who: 'ada', why: 'by phone' };
const GUESTS = { guests: ['ada', 'bob', 'cy'] };

const tour =
  (...args: Parameters<TourRig['start']>): Play =>
  async (rig) =>
    (await rig.start(...args)).handle;

const stuckMail =
  (action: 'retry' | 'resolve'): Play =>
  async (rig) => {
    let calls = 0;
    const { id, after, untilAfterCommit } = await rig.start({
      mail: () => (calls += 1) === 1 && reject(),
    });
    await untilAfterCommit('needs_attention');
    await rig.tours.signalOperator({ tenant: 'me', id }, action, OPERATOR);
    return after;
  };

export const TOUR_RECORDINGS: Readonly<Record<string, Play>> = {
  'parallel-confirmed': tour(),
  'parallel-one-rejected': tour({ hotel: soldOut }),
  'parallel-all-rejected': tour({ hotel: soldOut, flight: soldOut }),
  'parallel-after-a-local-step': tour({}, {}, true),
  'parallel-rejected-after-a-local-step': tour({ room: soldOut }, {}, true),
  'parallel-cancelled': async (rig) => {
    const flight = gate();
    const { id, handle, untilCalled } = await rig.start({ flight: flight.pass });
    await untilCalled('flight');
    await rig.tours.cancel('me', id);
    flight.open();
    return handle;
  },
  'rejected-by-the-workflow': tour({}, { twist: 'rejects' }),

  'per-item-confirmed': tour({}, GUESTS),
  'per-item-one-rejected': tour({ 'ticket#bob': soldOut }, GUESTS),
  'per-item-repaired': async (rig) => {
    const { id, handle, untilCalled, response } = await rig.start(
      {},
      { ...GUESTS, twist: 'pauses' },
    );
    await untilCalled('hotel');
    await handle.terminate();
    await response();
    return rig.client.workflow.getHandle(repairWorkflowId(id));
  },

  'optional-rejected': tour({ car: soldOut }),
  'optional-with-a-fallback': tour({ car: soldOut }, { twist: 'has a fallback' }),
  'optional-timed-out': tour({ car: (signal) => once(signal!, 'abort').then(() => reject()) }),
  'optional-stuck-and-resolved': async (rig) => {
    const { id, handle, view } = await rig.start({
      car: () => reject(),
      'comp:car': () => reject(),
    });
    await until(async () => (await view()).status === 'needs_attention');
    await rig.tours.signalOperator({ tenant: 'me', id }, 'resolve', { ...OPERATOR, step: 'car' });
    return handle;
  },
  'optional-compensated-and-cancelled-in-a-wait': async (rig) => {
    const { id, handle } = await rig.start({ car: () => reject() }, { needsApproval: true });
    await until(async () => (await rig.tours.waitingRow('me', id)) !== undefined);
    await rig.tours.cancel('me', id);
    return handle;
  },

  'deadline-started-over': async (rig) => {
    const first = gate();
    let calls = 0;
    const car = () => ((calls += 1) === 1 ? first.pass() : first.open());
    return (await rig.start({ car })).handle;
  },
  'independent-compensations': async (rig) => {
    const ticket = gate();
    const script = {
      car: () => reject(),
      'comp:ticket#cy': ticket.pass,
      'comp:flight': ticket.open,
    };
    const tours = rig.bind({}, independentTourSaga);
    const { id, handle } = await rig.start(
      script,
      { ...GUESTS, needsApproval: true },
      false,
      tours,
    );
    await until(async () => (await tours.waitingRow('me', id)) !== undefined);
    await tours.cancel('me', id);
    return handle;
  },

  'after-commit': async (rig) => {
    const { after, untilAfterCommit } = await rig.start();
    await untilAfterCommit();
    return after;
  },
  'after-commit-retried': stuckMail('retry'),
  'after-commit-resolved': stuckMail('resolve'),
};

type SalePlay = (rig: SaleRig) => Promise<WorkflowHandle>;

const stuckPivot =
  (action: 'retry' | 'resolve', outcome?: 'done' | 'refused'): SalePlay =>
  async (rig) => {
    const sale = await rig.start({ register: (nth) => nth === 1 && broken() });
    await sale.untilStuck();
    await sale.act(action, outcome);
    return sale.own;
  };

const repairedPivot =
  (end?: () => unknown): SalePlay =>
  async (rig) => {
    const sale = await rig.inPivot(end);
    await sale.own.terminate();
    await sale.cancel();
    await sale.untilCalled('register', 2);
    sale.open();
    return sale.repair;
  };

/** Those of a saga's own workflow are also recorded with local steps. */
export const SALE_RECORDINGS: Readonly<Record<string, SalePlay>> = {
  'pivot-confirmed': async (rig) => (await rig.start()).own,
  'pivot-rejected': async (rig) => (await rig.start({ register: taken })).own,
  'pivot-cancelled-before': async (rig) => {
    const zone = gate();
    const sale = await rig.start({ zone: zone.pass });
    await sale.untilCalled('zone');
    await sale.cancel();
    zone.open();
    return sale.own;
  },
  'pivot-cancelled-too-late': async (rig) => {
    const sale = await rig.inPivot();
    await sale.cancel();
    sale.open();
    return sale.own;
  },
  'pivot-after-a-wait': async (rig) => {
    const sale = await rig.start({ register: (nth) => nth === 1 && pending() });
    await until(async () => (await rig.sales.waitingRow('me', sale.id)) !== undefined);
    await rig.sales.wake('me', sale.id);
    return sale.own;
  },
  'pivot-retried': stuckPivot('retry'),
  'pivot-resolved-as-done': stuckPivot('resolve', 'done'),
  'pivot-resolved-as-refused': stuckPivot('resolve', 'refused'),
  'pivot-repaired': repairedPivot(),
  'pivot-repaired-and-rejected': repairedPivot(taken),
  'after-commit-with-one-export': async (rig) => {
    const sale = await rig.start();
    await sale.end();
    return rig.client.workflow.getHandle(`after-${sale.id}`);
  },
};
