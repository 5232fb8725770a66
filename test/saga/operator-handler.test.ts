import assert from 'node:assert/strict';
import type { SagaView } from '../../src/saga/client/index.ts';
import { operatorHandler } from '../../src/saga/http/index.ts';
import type { OperatorAccess } from '../../src/saga/http/index.ts';
import { soldOut, startTourRig } from '../support/tour-rig.ts';
import type { TourRig } from '../support/tour-rig.ts';
import { reject } from '../support/trip-rig.ts';
import { until } from '../support/until.ts';

type Json = SagaView<unknown> & { sagas: SagaView<unknown>[]; code: string; message: string };

describe('operatorHandler', () => {
  let rig: TourRig;
  let handle: (request: Request) => Promise<Response>;
  let asked: OperatorAccess | undefined;
  const ids: string[] = [];

  async function send(method: string, path: string, body?: unknown, more = {}) {
    const headers = { authorization: 'ada', ...more };
    const text = typeof body === 'string' ? body : JSON.stringify(body);
    const init = { method, headers, ...(body !== undefined && { body: text }) };
    const response = await handle(new Request(`http://localhost/ops${path}`, init));
    return { status: response.status, json: (await response.json()) as Json };
  }
  const list = async (query: string) =>
    (await send('GET', `/bookTour?${query}`)).json.sagas.map(({ id }) => id);
  const pathOf = (id: string | undefined, action = '') => `/bookTour/me/${id ?? ''}${action}`;

  before(async () => {
    rig = await startTourRig();
    handle = operatorHandler({
      sagas: [rig.tours],
      basePath: '/ops/',
      authorize: (request, access) => {
        asked = access;
        return request.headers.get('authorization');
      },
    });
    const confirmed = await rig.start();
    const waiting = await rig.start({}, { twist: 'pauses' });
    const stuck = await rig.start(
      { 'ticket#b': soldOut, 'comp:ticket#a': () => reject() },
      { guests: ['a', 'b'] },
    );
    ids.push(confirmed.id, waiting.id, stuck.id);
    await Promise.all([confirmed.response(), stuck.untilCalled('comp:flight')]);
  });
  after(() => rig.stop());

  it('needs an authorize function that names the operator', async () => {
    // @ts-expect-error -- also a type error
    assert.throws(() => operatorHandler({ sagas: [rig.tours] }), /needs the option `authorize`/);
    const nameless = operatorHandler({ sagas: [rig.tours], authorize: () => true as never });

    await assert.rejects(nameless(new Request('http://localhost/bookTour')), /operator's name/);
  });

  it('asks before it reveals or changes anything', async () => {
    for (const [method, path] of [
      ['GET', '/unknown'],
      ['GET', pathOf(ids[0])],
      ['POST', pathOf(ids[1], '/cancel')],
    ] as const) {
      assert.equal((await send(method, path, undefined, { authorization: '' })).status, 403);
    }
    assert.deepEqual(asked, { action: 'cancel', saga: 'bookTour', tenant: 'me', id: ids[1] });
    const forged = await send('POST', pathOf(ids[1], '/cancel'), undefined, {
      'sec-fetch-site': 'cross-site',
    });
    assert.deepEqual(
      [forged.status, (await send('GET', pathOf(ids[1]))).json.status],
      [403, 'processing'],
    );
  });

  it('lists newest first, by filter and in pages', async () => {
    assert.deepEqual(await list(''), ids.toReversed());
    assert.deepEqual(await list(`limit=1&startingAfter=${ids[2]!}`), [ids[1]]);
    assert.deepEqual(await list('status=confirmed'), [ids[0]]);
    assert.deepEqual(await list('attention=true'), [ids[2]]);
    assert.deepEqual([await list('olderThanSeconds=3600'), await list("tenant=o'ther")], [[], []]);
    assert.equal(asked?.tenant, "o'ther");
  });

  it('names what is wrong with a request', async () => {
    const retry = pathOf(ids[2], '/retry');
    for (const [method, path, body, status, message] of [
      ['GET', '/bookTour?limit=0', undefined, 400, /`limit` must be a whole number/],
      ['GET', '/bookTour?status=stuck', undefined, 400, /`status` must be one of/],
      ['GET', '/bookTour?afterCommit=x', undefined, 400, /`afterCommit` is no filter/],
      ['GET', '/bookTour?tenant=me&tenant=you', undefined, 400, /`tenant` is given twice/],
      ['GET', '/bookTour?tenant=%00', undefined, 400, /`tenant` must be text/],
      ['GET', '/bookTour/me/%E0', undefined, 400, /percent-encoding/],
      ['GET', `/bookTour/you/${ids[0]!}`, undefined, 404, /no saga with this id/],
      ['GET', '/bookTrip', undefined, 404, /Use one of: bookTour/],
      ['GET', '/bookTour/me', undefined, 404, /The routes are \/ops\/\{workflow\}/],
      ['GET', retry, undefined, 405, /Use POST/],
      ['POST', retry, '{', 400, /not valid JSON/],
      ['POST', retry, {}, 400, /`why` is required/],
      [
        'POST',
        retry,
        { why: 'x', step: 'train' },
        400,
        /`step` must be one of: flight, hotel, ticket#a/,
      ],
      ['POST', retry, { why: 'x'.repeat(20_000) }, 413, /16384 bytes/],
      ['POST', retry, { why: 'x', step: 'hotel' }, 409, /not stuck/],
      ['POST', pathOf(ids[0], '/cancel'), undefined, 409, /has committed/],
    ] as const) {
      const response = await send(method, path, body);

      assert.equal(response.status, status, path);
      assert.match(response.json.message, message);
    }
  });

  it('cancels, retries and resolves, and records who did', async () => {
    const responses = [
      await send('POST', pathOf(ids[1], '/cancel')),
      await send('POST', pathOf(ids[2], '/retry'), { why: 'once more' }),
      await send('POST', pathOf(ids[2], '/resolve'), {
        why: 'by phone',
        who: 'Bo',
        step: 'ticket#a',
      }),
    ];

    assert.deepEqual(
      responses.map(({ status }) => status),
      [202, 202, 202],
    );
    await until(async () => (await list('status=cancelled')).length === 2);
    const { interventions = [] } = (await send('GET', pathOf(ids[2]))).json.steps[2]!;
    assert.deepEqual(
      interventions.map(({ action, who, operator }) => [action, who, operator]),
      [
        ['retry', 'ada', 'ada'],
        ['resolve', 'Bo', 'ada'],
      ],
    );
  });
});
