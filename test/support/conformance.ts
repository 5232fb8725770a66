import assert from 'node:assert/strict';
import { Ajv2020 } from 'ajv/dist/2020.js';
import formats from 'ajv-formats';
import type { OpenAPIV3_1 } from 'openapi-types';

/** A request and its response. */
interface Exchange {
  readonly method: string;
  /** With its query, if any. */
  readonly path: string;
  readonly status: number;
  readonly header: (name: string) => string | null | undefined;
  readonly body: string;
}

/** @throws AssertionError if the document does not describe this response. */
export type Conformance = (exchange: Exchange) => void;

/** A final problem has these only if the service gave them. */
const SERVICE_FIELDS = ['declineCode', 'skus'];

/** Checks responses against the OpenAPI document: status, media type, headers, and no undocumented field. */
export function conformanceTo(document: OpenAPIV3_1.Document): Conformance {
  const ajv = new Ajv2020({ strict: false, validateSchema: false, allErrors: true });
  formats.default(ajv);
  ajv.addSchema(closed(document) as object, 'document');
  const validatorAt = (...pointer: string[]) => {
    const escaped = pointer.map((part) => part.replaceAll('~', '~0').replaceAll('/', '~1'));
    return ajv.getSchema(`document#/${escaped.map(encodeURIComponent).join('/')}`);
  };

  return ({ method, path, status, header, body }) => {
    const label = `${method} ${path} returned ${status} ${body.slice(0, 300)}`;
    const [bare = ''] = path.split('?');
    // Pages and their own routes are not in the document.
    if (bare === '/' || /^\/(?:docs|desk)(?:\/|$)/.test(bare)) return;
    const template = templateOf(document, bare);
    const verb = method.toLowerCase();
    if (template === undefined) {
      assert.equal(status, 404, `${label}: an unknown path`);
      return;
    }
    const item = document.paths?.[template] as Record<string, OpenAPIV3_1.OperationObject>;
    if (!(verb in item) && !(verb === 'head' && 'get' in item)) {
      assert.equal(status, 405, `${label}: a method that the document does not have`);
      assert.ok(header('allow'), `${label} without Allow`);
      return;
    }
    const operation = item[verb] ?? item['get'];
    const response = operation?.responses?.[String(status)] as OpenAPIV3_1.ResponseObject;
    assert.ok(response, `${label}: a status that the document does not have`);
    for (const [name, described] of Object.entries(response.headers ?? {})) {
      const { required, schema } = described as OpenAPIV3_1.HeaderObject;
      const value = header(name) ?? undefined;
      assert.ok(value !== undefined || !required, `${label} without ${name}`);
      if (value === undefined) continue;
      assert.ok(ajv.validate(schema as object, value), `${label} with ${name}: ${value}`);
    }
    if (verb === 'head' || (status === 204 && response.content === undefined)) return;
    const [type = ''] = (header('content-type') ?? '').split(';');
    const media = response.content?.[type];
    assert.ok(media, `${label}: ${type}, which the document does not have`);
    const isStream = type === 'text/event-stream';
    const validate = isStream
      ? validatorAt('components', 'schemas', 'OrderEvent')
      : validatorAt(
          'paths',
          template,
          verb,
          'responses',
          String(status),
          'content',
          type,
          'schema',
        );
    assert.ok(validate, `${label}: ${type} without a schema`);
    const values = isStream ? eventsOf(body) : [JSON.parse(body) as unknown];
    for (const value of values) {
      assert.ok(validate(value), `${label}: ${ajv.errorsText(validate.errors)}`);
    }
    if (type !== 'application/problem+json') return;
    // All problems share one schema, so each one's example defines its fields.
    const problem = values[0] as { readonly type: string; readonly status: number };
    const slug = problem.type.replace('/problems/', '');
    assert.ok(media.examples?.[slug], `${label}: a problem that the document does not have there`);
    const example = document.components?.examples?.[slug] as OpenAPIV3_1.ExampleObject;
    assert.equal(problem.status, status, label);
    // It names no order if the key may belong to an earlier one.
    const isUnnamed = slug === 'engine-unavailable' && header('location') === undefined;
    const namesRefund = slug === 'engine-unavailable' && header('location')?.includes('/refunds/');
    assert.deepEqual(
      Object.keys(problem).sort(),
      Object.keys(example.value as object)
        .filter((field) => !(isUnnamed && field === 'orderId'))
        .filter((field) => field in problem || !SERVICE_FIELDS.includes(field))
        .map((field) => (namesRefund && field === 'orderId' ? 'refundId' : field))
        .sort(),
      label,
    );
  };
}

/** The document's path template that matches a path. A template without parameters wins. */
function templateOf({ paths = {} }: OpenAPIV3_1.Document, path: string): string | undefined {
  if (path in paths) return path;
  return Object.keys(paths).find((template) => {
    const pattern = template.replaceAll(/\{\w+\}/g, '[^/]+');
    return new RegExp(`^${pattern}$`).test(path);
  });
}

/** The events of a stream that have data. */
function eventsOf(stream: string): readonly object[] {
  return stream
    .split('\n\n')
    .map((event) =>
      [...event.matchAll(/^(\w+): ?(.*)$/gm)].map(([, name, value]) => [
        name,
        name === 'retry' ? Number(value) : value,
      ]),
    )
    .map((fields) => Object.fromEntries(fields) as object)
    .filter((event) => 'data' in event);
}

/** Clients must accept new fields, but here an undocumented field is an error. */
function closed(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(closed);
  if (typeof value !== 'object' || value === null) return value;
  const copy = Object.fromEntries(Object.entries(value).map(([key, of]) => [key, closed(of)]));
  const isObject = copy['type'] === 'object' && 'properties' in copy;
  return isObject ? { additionalProperties: false, ...copy } : copy;
}
