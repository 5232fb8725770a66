import assert from 'node:assert/strict';
import { publicAddressesOf, targetError } from '../../src/webhooks/targets.ts';

/** These tests open no connection, and replace DNS. */
const errorOf = (url: string, addresses: readonly string[] = [], allowPrivate = false) =>
  targetError(url, { allowPrivate, resolve: () => Promise.resolve(addresses) });

const PUBLIC = ['11.0.0.1', '172.32.0.1', '100.128.0.1', '223.255.255.1', '2a00::1'];

function embeddingsOf(ipv4: string): string[] {
  const bytes = ipv4.split('.').map(Number);
  const hex = (byte: number) => byte.toString(16).padStart(2, '0');
  const [a = '', b = '', c = '', d = ''] = bytes.map(hex);
  const inverted = bytes.map((byte) => 255 - byte).join('.');
  return [
    ...['::', '::ffff:', '::ffff:0:', '64:ff9b::', '64:FF9B:0:0:0:0:'].map(
      (prefix) => prefix + ipv4,
    ),
    // The local-use prefix with 48, 56, 64 and 96 bits.
    `64:ff9b:1:${a}${b}:${c}:${d}00::`,
    `64:ff9b:1:${a}:${b}:${c}${d}::`,
    `64:ff9b:1:0:${a}:${b}${c}:${d}00:0`,
    `64:ff9b:1::${ipv4}`,
    `64:ff9b:1:fffe::${ipv4}`,
    // 6to4, Teredo and ISATAP.
    `2002:${a}${b}:${c}${d}::1`,
    `2001:0:b00:1:0:0:${inverted}`,
    `2a00::5efe:${ipv4}`,
    `2a00::200:5efe:${ipv4}`,
  ];
}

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

  it('is judged by the IPv4 address that an IPv6 address embeds', async () => {
    for (const [ipv4, isPublic] of [
      ...['11.22.33.44', '172.32.0.1', '8.8.8.8'].map((one) => [one, true] as const),
      ...[
        '10.0.0.1',
        '127.0.0.1',
        '169.254.1.1',
        '192.168.0.1',
        '100.64.0.1',
        '0.0.0.0',
        '224.1.2.3',
      ].map((one) => [one, false] as const),
    ]) {
      for (const address of embeddingsOf(ipv4)) {
        assert.equal((await errorOf(`https://[${address}]/`)) === undefined, isPublic, address);
        assert.equal(
          (await errorOf('https://shop.example', [address])) === undefined,
          isPublic,
          address,
        );
      }
    }
  });

  it('is rejected if a public IPv4 address only accompanies a private address', async () => {
    for (const address of [
      // 10.0.0.1 under a prefix of 48 bits, and public under one of 96.
      '64:ff9b:1:a00:0:100:b16:212c',
      '2001:0:a00:1::f4e9:ded3',
      '2002:b16:212c::5efe:10.0.0.1',
      'fe80::5efe:11.22.33.44',
      'fd00::11.22.33.44',
      '64:ff9b:2::11.22.33.44',
    ]) {
      assert.match((await errorOf('https://shop.example', [address])) ?? '', /private/, address);
    }
  });

  it('gives the sender exactly the addresses that were checked', async () => {
    const resolve = () => Promise.resolve(['11.0.0.1', '2a00::1']);

    assert.deepEqual(await publicAddressesOf(new URL('https://shop.example'), resolve), [
      { address: '11.0.0.1', family: 4 },
      { address: '2a00::1', family: 6 },
    ]);
  });

  it('must be an absolute http or https URL, and may have credentials', async () => {
    for (const url of [
      '/hook',
      'shop.example',
      'ftp://shop.example',
      'http://',
      'http://shop.example/a\nb',
    ]) {
      assert.match((await errorOf(url, [], true)) ?? '', /absolute http or https/, url);
    }
    assert.equal(await errorOf('https://me:pw@shop.example', PUBLIC), undefined);
    assert.match((await errorOf('https://shop.example:pw@10.0.0.1')) ?? '', /private/);
    assert.match((await errorOf('https://m%3Ae:pw@shop.example')) ?? '', /colon/);
  });
});
