import assert from 'node:assert/strict';
import { Command, Option } from 'commander';
import type { Environment } from '../../../src/platform/config/config.ts';
import { commandFacts, lostFacts, variableFacts } from './facts.ts';
import { compareBreaks, releasedOpenApi } from './last-release.ts';
import { openApiBreaks } from './openapi-breaks.ts';

type Json = Record<string, unknown>;

const RELEASED = releasedOpenApi();

const POST = 'paths /orders post';
const BODY = `${POST} requestBody content application/json schema`;
const FIELD = `${BODY} properties`;
const ORDER = 'components schemas Order';

/** Sets one value in the released document, or deletes it. The path is separated by spaces. */
function breaksOf(path: string, value: unknown): Promise<string[]> {
  const changed = structuredClone(RELEASED);
  const names = path.split(' ');
  const last = names.pop()!;
  names.reduce((parent, name) => parent[name] as Json, changed)[last] = value;
  assert.notEqual(JSON.stringify(changed), JSON.stringify(RELEASED));
  return openApiBreaks(RELEASED, JSON.parse(JSON.stringify(changed)) as Json);
}

describe('the compatibility check of the HTTP API', () => {
  for (const [what, path, value] of [
    ['a new route', 'paths /refunds', { post: {} }],
    ['a new status', `${POST} responses 418`, {}],
    ['a new description', `${FIELD} amount description`, 'Cents.'],
    ['a new optional field', `${FIELD} note`, { type: 'string' }],
    ['a new response field', `${ORDER} properties note`, { type: 'string' }],
    ['a new enum value', `${ORDER} properties status enum 5`, 'pending'],
    ['a higher maximum', `${FIELD} amount maximum`, 1e12],
    ['a dropped limit', `${FIELD} userId maxLength`, undefined],
    ['a nullable request field', `${FIELD} userId type`, ['string', 'null']],
    ['fewer required fields', `${BODY} required`, ['amount']],
    ['a wider pattern', `${FIELD} userId pattern`, '^[\\s\\S]*$'],
    [
      'a pattern that covers an enum',
      `${FIELD} currency`,
      { type: ['string', 'null'], pattern: '^[A-Za-z]{3}$', default: 'JPY' },
    ],
  ] as const) {
    it(`passes ${what}`, async () => assert.deepEqual(await breaksOf(path, value), []));
  }

  for (const [path, value, expected] of [
    [POST, undefined, 'POST /orders: was removed'],
    [`${POST} operationId`, 'create', 'operationId changed'],
    [`${POST} security`, [{ operator: [] }], 'access bearer: was removed'],
    ['paths /healthz get security', [{ bearer: [] }], 'access anonymous: was removed'],
    [`${POST} parameters`, [], 'header Idempotency-Key: was removed'],
    ['paths /orders get parameters 0 required', true, 'query q: is now required'],
    [`${POST} responses 402`, undefined, '402: was removed'],
    [`${POST} responses 201 headers Location`, undefined, 'header Location: was removed'],
    [
      `${POST} responses 422 content application/problem+json examples out-of-stock`,
      undefined,
      'problem out-of-stock: was removed',
    ],
    [`${FIELD} currency`, undefined, 'body.currency: was removed'],
    [`${FIELD} currency enum`, ['JPY'], 'value "EUR" was removed'],
    [`${FIELD} currency default`, 'USD', 'currency: default changed'],
    [`${BODY} required 2`, 'items', 'body.items: is now required'],
    [`${FIELD} amount type`, 'string', 'type integer was removed'],
    [`${FIELD} amount minimum`, 50, 'amount: minimum was narrowed'],
    [`${FIELD} amount multipleOf`, 10, 'amount: multipleOf was narrowed'],
    [`${FIELD} userId pattern`, '^\\w*$', 'userId: pattern was narrowed'],
    [`${FIELD} items items properties sku maxLength`, 63, 'items[].sku: maxLength was narrowed'],
    [`${ORDER} properties sagaId`, undefined, '200.sagaId: was removed'],
    [`${ORDER} required`, [], '200.amount: is no longer always present'],
    [`${ORDER} properties amount type`, ['integer', 'null'], '200.amount: may now be null'],
    [`${ORDER} properties status enum`, ['confirmed'], 'value "cancelled" was removed'],
  ] as const) {
    it(`reports "${expected}"`, async () => {
      const breaks = await breaksOf(path, value);

      assert.ok(
        breaks.some((line) => line.endsWith(expected)),
        breaks.join('\n'),
      );
    });
  }
});

describe('the compatibility check of flags and variables', () => {
  const atMost =
    (limit: number) =>
    (value = '0') =>
      assert.ok(Number(value) <= limit);
  const wait = (limit = 60, flags = '-w, --wait <n>') => new Option(flags).argParser(atMost(limit));
  const cli = (...options: Option[]) => [
    ...commandFacts(
      options.reduce((command, option) => command.addOption(option), new Command('run')),
    ),
  ];
  const variable = (name: string, limit: number) => [
    ...variableFacts((env: Environment) => atMost(limit)(env[name])),
  ];

  it('passes additions and relaxed limits', () => {
    assert.deepEqual(
      lostFacts(cli(wait().makeOptionMandatory()), cli(wait(100), new Option('--json'))),
      [],
    );
    assert.deepEqual(lostFacts(variable('WAIT', 60), variable('WAIT', 100)), []);
  });

  for (const [what, current, lost] of [
    ['a removed flag', cli(), 'run --wait accepts 1'],
    ['a removed short flag', cli(wait(60, '--wait <n>')), 'run --wait is also -w'],
    ['a narrowed flag', cli(wait(59)), 'run --wait accepts 60'],
    ['a flag made mandatory', cli(wait().makeOptionMandatory()), 'run --wait is optional'],
    [
      'a new mandatory flag',
      cli(wait(), new Option('--why <text>').makeOptionMandatory()),
      'run needs at most 0 inputs',
    ],
  ] as const) {
    it(`reports ${what}`, () => assert.ok(lostFacts(cli(wait()), current).includes(lost)));
  }

  it('reports a renamed or narrowed variable', () => {
    assert.ok(lostFacts(variable('WAIT', 60), variable('DELAY', 60)).includes('WAIT is read'));
    assert.deepEqual(lostFacts(variable('WAIT', 60), variable('WAIT', 59)), ['WAIT accepts 60']);
  });
});

describe('the list of intended breaks', () => {
  it('covers a command with its flags, but not a longer name', () => {
    const breaks = ['run stock', 'run stock --json is optional', 'run stocktake'];

    assert.deepEqual(compareBreaks(breaks, ['run stock']), {
      unlisted: ['run stocktake'],
      stale: [],
    });
  });

  it('must not have a break that does not occur', () => {
    assert.deepEqual(compareBreaks([], ['run stock']), { unlisted: [], stale: ['run stock'] });
  });
});
