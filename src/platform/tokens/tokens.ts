import { createHash, randomBytes } from 'node:crypto';

/** 256 random bits cannot be guessed, so a fast digest is enough to store a token safely. */
const TOKEN_BYTES = 32;

/** Lets people and secret scanners recognize a token. */
const TOKEN_PREFIX = 'osaga_';

/** Docker Compose's default for INVENTORY_TOKEN, which is public. */
export const COMPOSE_INVENTORY_TOKEN = 'inventory-local-only';

export const mintToken = (): string =>
  TOKEN_PREFIX + randomBytes(TOKEN_BYTES).toString('base64url');

/** The hex SHA-256 of a token. Only this is stored. */
export const digestOfToken = (token: string): string =>
  createHash('sha256').update(token, 'utf8').digest('hex');
