import { NestFactory } from '@nestjs/core';
import { afterAll, expect, it } from 'vitest';
import { AppModule } from './app';
import { openServers } from './servers';
import { createKit } from './setup';

const servers = await openServers();
afterAll(() => servers.close());

it('passes the test kit', async () => {
  const kit = await createKit(servers);

  expect(await kit.findAll().finally(kit.close)).toEqual([]);
});

it('books one seat for a repeated request', async () => {
  const app = await NestFactory.create(AppModule.on(servers), { logger: ['error'] });
  await app.listen(0, '127.0.0.1');
  const book = async () => {
    const response = await fetch(`${await app.getUrl()}/seats`, {
      method: 'POST',
      headers: { 'idempotency-key': 'twice', 'content-type': 'application/json' },
      body: JSON.stringify({ isApproved: true }),
    });
    return { ...(await response.json()), code: response.status };
  };

  const [first, second] = [await book(), await book()];
  await app.close();

  expect(first).toMatchObject({ code: 201, status: 'confirmed' });
  expect(second).toEqual(first);
  expect(await servers.seatsOf(first.id)).toBe(1);
});
