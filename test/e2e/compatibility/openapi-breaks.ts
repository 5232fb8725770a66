import { Validator } from '@seriousme/openapi-schema-validator';
import { presenceBreaks, schemaBreaks } from './schema-breaks.ts';
import type { Direction, Schema } from './schema-breaks.ts';

type Named<T> = Readonly<Record<string, T>>;

/** A parameter or a header. */
interface Field {
  readonly required?: boolean;
  readonly schema?: Schema;
}

/** A request body or a response. The examples of an error response are named after its problem types. */
interface Message {
  readonly required?: boolean;
  readonly headers?: Named<Field>;
  readonly content?: Named<{ readonly schema?: Schema; readonly examples?: Named<object> }>;
}

interface Operation {
  readonly operationId?: string;
  readonly security?: readonly object[];
  readonly parameters?: readonly (Field & { readonly name: string; readonly in: string })[];
  readonly requestBody?: Message;
  readonly responses?: Named<Message>;
}

interface Document {
  readonly paths: Named<Named<Operation>>;
  readonly components: { readonly schemas: Named<Schema> };
}

/** The changes between two OpenAPI documents that break a client of the released one. */
export async function openApiBreaks(released: object, current: object): Promise<string[]> {
  const [old, now] = [resolved(released), resolved(current)];
  return [
    ...(await Array.fromAsync(eachKept(operationsOf(old), operationsOf(now), '', operationBreaks))),
    // Generated clients name their classes after these.
    ...(await Array.fromAsync(eachKept(old.components.schemas, now.components.schemas, 'schema'))),
  ];
}

function resolved(document: object): Document {
  const specification = structuredClone(document) as Record<string, unknown>;
  return new Validator().resolveRefs({ specification }) as unknown as Document;
}

function operationsOf({ paths }: Document): Named<Operation> {
  return Object.fromEntries(
    Object.entries(paths).flatMap(([path, methods]) =>
      Object.entries(methods).map(([method, operation]) => [
        `${method.toUpperCase()} ${path}`,
        operation,
      ]),
    ),
  );
}

async function* operationBreaks(old: Operation, now: Operation, at: string): AsyncIterable<string> {
  if (old.operationId !== now.operationId) yield `${at}: operationId changed`;
  if (!('anonymous' in accessOf(now)))
    yield* eachKept(accessOf(old), accessOf(now), `${at} access`);
  yield* fieldBreaks(parametersOf(old), parametersOf(now), 'request', at);
  yield* messageBreaks(old.requestBody ?? {}, now.requestBody ?? {}, 'request', `${at} body`);
  yield* eachKept(old.responses, now.responses, at, (was, is, status) =>
    messageBreaks(was, is, 'response', status),
  );
}

const accessOf = ({ security = [] }: Operation): Named<object> =>
  Object.fromEntries(
    (security.length === 0 ? [{}] : security).map((schemes) => [
      Object.keys(schemes).join('+') || 'anonymous',
      schemes,
    ]),
  );

const parametersOf = ({ parameters = [] }: Operation): Named<Field> =>
  Object.fromEntries(parameters.map((field) => [`${field.in} ${field.name}`, field]));

async function* messageBreaks(
  old: Message,
  now: Message,
  direction: Direction,
  at: string,
): AsyncIterable<string> {
  yield* presenceBreaks(old.required, now.required, direction, at);
  yield* fieldBreaks(old.headers ?? {}, now.headers ?? {}, direction, `${at} header`);
  yield* eachKept(old.content, now.content, at, (was, is) =>
    schemaBreaks(was.schema ?? {}, is.schema ?? {}, direction, at),
  );
  const problemsOf = ({ content }: Message) => content?.['application/problem+json']?.examples;
  yield* eachKept(problemsOf(old), problemsOf(now), `${at} problem`);
}

async function* fieldBreaks(
  old: Named<Field>,
  now: Named<Field>,
  direction: Direction,
  at: string,
): AsyncIterable<string> {
  yield* eachKept(old, now, at, (was, is, field) =>
    schemaBreaks(was.schema ?? {}, is.schema ?? {}, direction, field),
  );
  for (const [name, { required }] of Object.entries(now)) {
    yield* presenceBreaks(old[name]?.required, required, direction, `${at} ${name}`);
  }
}

/** Reports each released entry that is gone, and compares the others. */
async function* eachKept<T>(
  old: Named<T> | undefined,
  now: Named<T> | undefined,
  at: string,
  compare: (was: T, is: T, at: string) => AsyncIterable<string> | string[] = () => [],
): AsyncIterable<string> {
  for (const [name, was] of Object.entries(old ?? {})) {
    const is = now?.[name];
    const where = `${at} ${name}`.trim();
    if (is === undefined) yield `${where}: was removed`;
    else yield* compare(was, is, where);
  }
}
