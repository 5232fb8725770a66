import assert from 'node:assert/strict';
import { publicAddressesOf, targetError } from '../../src/webhooks/targets.js';

/** These tests open no connection, and replace DNS. */
const errorOf = (url: string, addresses: readonly string[] = [], allowPrivate = false) =>
  targetError(url, { allowPrivate, resolve: () => Promise.resolve(addresses) });

const PUBLIC = ['11.0.0.1', '172.32.0.1', '100.128.0.1', '223.255.255.1', '2a00::1'];

describe('a webhook URL', () => {
  it('is rejected if its host is private, loopback or link-local, in any notation', async () => {
    for (const host of [
      ...[
        '127.0.0.1',
        '127.1',
        '2130706433',
        '0x7f000001',
        '0177.0.0.1',
        '127.0.0.1.',
        '①②⑦.0.0.1',
      ],
      ...[
        '0',
        '10.1.2.3',
        '172.31.255.255',
        '192.168.0.1',
        '169.254.1.1',
        '100.64.0.1',
        '224.0.0.1',
      ],
      ...[
        '[::]',
        '[::1]',
        '[fe80::1]',
        '[fd00::1]',
        '[ff02::1]',
        '[::ffff:127.0.0.1]',
        '[::ffff:a00:1]',
      ],
      ...['[::127.0.0.1]', '[64:ff9b::10.0.0.1]', '[2002:7f00:1::]'],
      ...['localhost', 'LOCALHOST.', 'shop.localhost', 'postgres', 'db.internal', 'printer.local'],
    ]) {
      assert.match((await errorOf(`http://${host}/hook`)) ?? '', /private/, host);
      assert.equal(await errorOf(`http://${host}/hook`, [], true), undefined, host);
    }
  });

  it('is rejected if any address of its name is private', async () => {
    for (const address of ['127.0.0.1', '::1', '::ffff:10.0.0.1', 'fe80::1%eth0']) {
      assert.match((await errorOf('https://shop.example', [...PUBLIC, address])) ?? '', /private/);
    }
  });

  it('is accepted if its addresses are public, or its name does not resolve', async () => {
    assert.equal(await errorOf('https://shop.example:8443/hook?key=1', PUBLIC), undefined);
    assert.equal(await errorOf('https://shop.example/hook'), undefined);
    assert.equal(await errorOf('https://[2a00::1]/hook'), undefined);
  });

  it('gives the sender exactly the addresses that were checked', async () => {
    const resolve = () => Promise.resolve(['11.0.0.1', '2a00::1']);

    assert.deepEqual(await publicAddressesOf(new URL('https://shop.example'), resolve), [
      { address: '11.0.0.1', family: 4 },
      { address: '2a00::1', family: 6 },
    ]);
  });

  it('must be an absolute http or https URL without credentials', async () => {
    for (const url of [
      '/hook',
      'shop.example',
      'ftp://shop.example',
      'http://',
      'http://shop.example/a\nb',
    ]) {
      assert.match((await errorOf(url, [], true)) ?? '', /absolute http or https/, url);
    }
    assert.match((await errorOf('https://me:pw@shop.example', [], true)) ?? '', /password/);
  });
});
