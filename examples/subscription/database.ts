import { migrate } from '@order-saga/core/postgres';
import pg from 'pg';

export const pool = new pg.Pool({ connectionString: process.env['DATABASE_URL'] });
pool.on('error', (error) => process.emitWarning(error));

await migrate(pool);
await pool.query(`
  create table if not exists payments (subscription text not null, cents integer not null);
  create table if not exists plans (name text primary key, seats integer not null);
  create table if not exists accounts (email text primary key, subscription text not null);
  insert into plans values ('pro', 1000), ('full', 0) on conflict do nothing`);
