import type { FastifyReply } from 'fastify';
import { countProblem } from '../metrics/http.ts';

/** A kind of error response (RFC 9457). Clients branch on the slug, and never on the text. */
export interface ProblemType {
  readonly slug: string;
  readonly status: number;
  readonly title: string;
  /** What to do next. A `Problem` may replace it with a more specific text. */
  readonly detail: string;
}

export interface ProblemOptions {
  readonly detail?: string;
  /** More fields for the document, such as `orderId`. */
  readonly fields?: Readonly<Record<string, unknown>>;
  /** The response's headers, with names in lower case. */
  readonly headers?: Readonly<Record<string, string>>;
  readonly cause?: unknown;
}

/** A route throws this, and the error handler sends it as a problem document. */
export class Problem extends Error {
  readonly type: ProblemType;
  readonly detail: string;
  readonly fields: Readonly<Record<string, unknown>>;
  readonly headers: Readonly<Record<string, string>>;

  constructor(type: ProblemType, options: ProblemOptions = {}) {
    super(`${type.slug}: ${options.detail ?? type.detail}`, { cause: options.cause });
    this.name = 'Problem';
    this.type = type;
    this.detail = options.detail ?? type.detail;
    this.fields = options.fields ?? {};
    this.headers = options.headers ?? {};
  }
}

export const PROBLEM_CONTENT_TYPE = 'application/problem+json; charset=utf-8';

/** The document of a problem, without the headers. */
export function problemBody(problem: Problem, requestId: string): string {
  const { slug, title, status } = problem.type;
  return JSON.stringify({
    type: `/problems/${slug}`,
    title,
    status,
    detail: problem.detail,
    requestId,
    ...problem.fields,
  });
}

export function sendProblem(reply: FastifyReply, problem: Problem): FastifyReply {
  countProblem(reply, problem.type);
  return (
    reply
      .code(problem.type.status)
      .headers(problem.headers)
      .header('content-type', PROBLEM_CONTENT_TYPE)
      // A retry may succeed, and the request ID belongs to one request.
      .header('cache-control', 'no-store')
      .send(problemBody(problem, reply.request.id))
  );
}
