import { rm } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { temporaryFolder } from '../../support/cleanup.ts';
import { classPathOf } from '../../support/class-path.ts';
import { execute } from '../../support/process.ts';
import { shortTimeoutStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';

const SHOP = join(import.meta.dirname, 'java-client/');

// The strictest generator that was tried: its client throws on anything that the document omits.
describe('a Java client from openapi-generator', () => {
  let stack: RunningStack;
  let folder: string;

  before(async function () {
    this.timeout(180_000);
    folder = temporaryFolder('java-client');
    stack = await shortTimeoutStack();
  });
  after(async () => {
    await stack.payment.faults([]);
    await rm(folder, { recursive: true, force: true });
  });

  it('places an order, gets conflicts for duplicates, lists it, cancels it and watches it to its end', async function () {
    this.timeout(300_000);
    const api = `http://127.0.0.1:${stack.env['PORT'] ?? ''}`;
    const classPath = await classPathOf(join(SHOP, 'pom.xml'), folder);
    const generator = ['-cp', classPath, 'org.openapitools.codegen.OpenAPIGenerator', 'generate'];
    await execute('java', [...generator, '-g', 'java', '-i', `${api}/openapi.json`, '-o', folder]);
    const sources = join(folder, 'src', 'main', 'java');
    const compile = ['-proc:none', '-cp', classPath, '-sourcepath', sources, '-d', folder];
    await execute('javac', [...compile, join(SHOP, 'Shop.java')]);
    await stack.payment.faults([{ operation: 'charge', fault: 'hold' }]);

    // A nonzero exit code fails the test with the program's output.
    await execute('java', ['-cp', [folder, classPath].join(delimiter), 'Shop', api]);
  });
});
