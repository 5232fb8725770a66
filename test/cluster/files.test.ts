import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import { ROOT } from './deploy-step.js';

interface Service {
  readonly build?: string;
  readonly pull_policy?: string;
  readonly environment?: Readonly<Record<string, string>>;
  readonly volumes?: readonly string[];
  readonly depends_on?: Readonly<Record<string, { readonly condition: string }>>;
}

interface ComposeFile {
  readonly services: Readonly<Record<string, Service>>;
  readonly networks: {
    readonly default: {
      readonly ipam: { readonly config: readonly { readonly subnet: string; gateway: string }[] };
    };
  };
}

describe('the Dockerfile and docker-compose.yml', () => {
  let text: string;
  let compose: ComposeFile;

  before(async () => {
    text = await read('docker-compose.yml');
    // As compose does where no variable is set.
    const filledIn = text.replace(/\$\{\w+:?-([^{}]*)\}/g, '$1');
    compose = parse(filledIn, { merge: true }) as ComposeFile;
  });

  it('let the image’s user read what a clone has kept to its owner', async () => {
    const copies = (await read('Dockerfile')).match(/^COPY (?!--from).*$/gm) ?? [];

    assert.ok(copies.length > 3);
    assert.deepEqual(
      copies.filter((line) => !line.startsWith('COPY --chmod=u=rwX,go=rX ')),
      [],
    );
  });

  it('give the worker’s native Temporal client root certificates', async () => {
    const [lastStage = ''] = (await read('Dockerfile')).split(/^FROM /m).slice(-1);

    assert.match(lastStage, /apt-get install .*ca-certificates/);
  });

  it('make the databases at every start, before anybody asks for them', () => {
    const services = Object.entries(compose.services);
    const waitFor = (name: string): string[] =>
      services.filter(([, { depends_on: on = {} }]) => name in on).map(([service]) => service);

    // The image runs what is mounted there once: a start that was cut short would never be made up for.
    assert.ok(!text.includes(':/docker-entrypoint-initdb.d'));
    assert.deepEqual(waitFor('postgres'), ['databases']);
    assert.deepEqual(waitFor('databases'), ['temporal-schema', 'migrate']);
  });

  it('build the image at each start: the one that is there may be older than the sources', () => {
    const built = Object.values(compose.services).filter(({ build }) => build !== undefined);

    assert.deepEqual(
      built.map(({ pull_policy: policy }) => policy),
      ['build'],
    );
  });

  it('show the order desk the same services as the worker, and whether they can be broken', () => {
    const { api, worker, payment } = compose.services;

    for (const name of ['PAYMENT_URL', 'INVENTORY_URL']) {
      assert.ok(worker?.environment?.[name]);
      assert.equal(api?.environment?.[name], worker.environment[name]);
    }
    assert.equal(api?.environment?.['FAULTS'], payment?.environment?.['FAULTS']);
  });

  it('say which address a proxy on this machine has', () => {
    const [{ subnet, gateway } = { subnet: '', gateway: '' }] =
      compose.networks.default.ipam.config;

    assert.equal(subnet, gateway.replace(/\.1$/, '.0/24'));
    assert.ok(text.includes(`set TRUST_PROXY=${gateway} `));
  });
});

const read = (file: string): Promise<string> => readFile(join(ROOT, file), 'utf8');
