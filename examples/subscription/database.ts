import { migrate } from '@order-saga/core/postgres';
import pg from 'pg';

// Tests get their own schema, so that they leave the server's sagas alone.
const schema = process.env['NODE_TEST_CONTEXT'] ? 'subscription_test' : 'public';
export const pool = new pg.Pool({
  connectionString: process.env['DATABASE_URL'],
  options: `-c search_path=${schema}`,
});
pool.on('error', (error) => process.emitWarning(error));

await pool.query(`create schema if not exists ${schema}`);
await migrate(pool);
await pool.query(`
  create table if not exists payments (subscription text not null, cents integer not null);
  create table if not exists plans (name text primary key, seats integer not null);
  create table if not exists accounts (email text primary key, subscription text not null);
  create table if not exists approvals (subscription text not null);
  insert into plans values ('pro', 1000), ('team', 1000), ('full', 0) on conflict do nothing`);
