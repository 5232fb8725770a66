/**
 * The types that generated clients give to query parameters. The routes validate them as text, and accept more than these
 * types do, such as an empty value or a date without a time.
 */
import type { OpenAPIV3 } from 'openapi-types';

const DATE_TIME: OpenAPIV3.SchemaObject = { type: 'string', format: 'date-time' };

export const QUERY_TYPES: Readonly<Record<string, OpenAPIV3.SchemaObject>> = {
  limit: { type: 'integer', minimum: 1, maximum: 100 },
  attention: { type: 'boolean' },
  createdFrom: DATE_TIME,
  createdTo: DATE_TIME,
  changedFrom: DATE_TIME,
};
