/** A stand-in for a travel vendor. It makes up its own booking IDs, and has neither idempotency keys nor tombstones. */
import { randomUUID } from 'node:crypto';
import express from 'express';

const bookings: { ref: string; reference: string; what: string; isLive: boolean }[] = [];
const mails = new Map<string, unknown>();

export const vendor = express()
  .use(express.json())
  .post('/bookings', ({ body: { reference, what } }, res) => {
    if (['hotel in Atlantis', 'car in Venice'].includes(what)) return res.sendStatus(409);
    bookings.push({ ref: randomUUID().slice(0, 8), reference, what, isLive: true });
    return res.json(bookings.at(-1));
  })
  .get('/bookings', ({ query: { reference = '' } }, res) =>
    res.json(bookings.filter((one) => one.reference.includes(String(reference)))),
  )
  .delete('/bookings/:ref', ({ params }, res) => {
    for (const one of bookings) one.isLive &&= one.ref !== params.ref;
    res.json({});
  })
  .put('/mails/:key', ({ params, body }, res) => res.json(mails.set(params.key, body).size))
  .get('/mails', (_req, res) => res.json(Object.fromEntries(mails)))
  .listen(Number(process.env['VENDOR_PORT'] ?? 4100), '127.0.0.1');
