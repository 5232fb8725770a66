import assert from 'node:assert/strict';
import { command } from '../command.ts';
import { parse } from '../program.ts';

const run = (line: string) => command({}, ['clients', ...line.split(' ').filter(Boolean)]);

describe('the command line of clients', () => {
  for (const [line, expected] of [
    ['add acme', { name: 'add', client: { kind: 'tenant', name: 'acme' }, json: false }],
    [
      'add ada --operator --json',
      { name: 'add', client: { kind: 'operator', name: 'ada' }, json: true },
    ],
    ['list', { name: 'list', all: false, json: false }],
    ['list --all', { name: 'list', all: true, json: false }],
    [
      'rotate acme',
      {
        name: 'rotate',
        client: { kind: 'tenant', name: 'acme' },
        overlapSeconds: 0,
        json: false,
      },
    ],
    [
      'rotate acme --overlap=3600',
      {
        name: 'rotate',
        client: { kind: 'tenant', name: 'acme' },
        overlapSeconds: 3_600,
        json: false,
      },
    ],
    [
      'revoke acme --token 0123456789ab',
      {
        name: 'revoke',
        client: { kind: 'tenant', name: 'acme' },
        tokenId: '0123456789ab',
        json: false,
      },
    ],
    [
      '--json --operator --overlap 5 rotate ada',
      { name: 'rotate', client: { kind: 'operator', name: 'ada' }, overlapSeconds: 5, json: true },
    ],
  ] as const) {
    it(`parses "${line}"`, () => {
      assert.deepEqual(parse(['clients', ...line.split(' ')]), expected);
    });
  }

  for (const line of ['--help', 'help', 'add --help']) {
    it(`shows help for "${line}"`, async () => {
      const { exitCode, out } = await run(line);

      assert.equal(exitCode, 0);
      assert.match(out, /^Usage: order-saga clients.*Examples:.*Exit codes:/s);
    });
  }

  for (const line of [
    '',
    'delete acme',
    'add',
    'add one two',
    'add a/b',
    `add ${'a'.repeat(65)}`,
    'add --acme',
    'add acme --overlap=1',
    'list acme',
    'list --operator',
    'rotate acme --overlap=soon',
    'rotate acme --overlap=-1',
    'rotate acme --overlap=99999999999',
    'revoke acme --token=0123',
    'revoke acme --token=ABCDEFABCDEF',
    'revoke acme --all',
  ]) {
    it(`exits with 2 for "${line}"`, async () => {
      const { exitCode, out } = await run(line);

      assert.deepEqual([exitCode, out], [2, '']);
    });
  }

  it('lists every command in its help', async () => {
    const { out } = await run('--help');

    for (const name of ['add', 'list', 'rotate', 'revoke']) assert.ok(out.includes(`\n  ${name} `));
  });

  it('does not print a secret that was passed by mistake', async () => {
    for (const flag of ['--token', '--tokn']) {
      const { exitCode, err } = await run(`revoke acme ${flag}=osaga_secret`);

      assert.equal(exitCode, 2);
      assert.doesNotMatch(err, /osaga_secret/);
    }
  });

  it('reports a failure on standard error with exit code 1, even with --json', async () => {
    const { exitCode, out, err } = await command({ DATABASE_URL: 'x' }, [
      'clients',
      'list',
      '--json',
    ]);

    assert.deepEqual([exitCode, out], [1, '']);
    assert.match(err, /DATABASE_URL must be a URL/);
  });
});
