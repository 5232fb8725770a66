/** The recording of the last release, and the verdict on what this build breaks of it. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { LAST_RELEASE } from '../upgrade/released-build.ts';
import type { Facts } from './facts.ts';
import INTENDED from './intended-breaks.json' with { type: 'json' };

export type RecordedFacts = Facts & { readonly exports: readonly string[] };

const recorded = (name: string): unknown =>
  JSON.parse(
    readFileSync(
      new URL(`./releases/${LAST_RELEASE.commit}/${name}.json`, import.meta.url),
      'utf8',
    ),
  );

export const releasedFacts = () => recorded('facts') as RecordedFacts;
export const releasedOpenApi = () => recorded('openapi') as Record<string, unknown>;

/** An intended break covers each break that begins with its words, so a command covers its flags. */
export function compareBreaks(
  breaks: readonly string[],
  intended: readonly string[],
): { unlisted: string[]; stale: string[] } {
  const covers = (entry: string, line: string): boolean => `${line} `.startsWith(`${entry} `);
  return {
    unlisted: breaks.filter((line) => !intended.some((entry) => covers(entry, line))),
    stale: intended.filter((entry) => !breaks.some((line) => covers(entry, line))),
  };
}

export function assertOnlyIntended(kind: keyof typeof INTENDED, breaks: readonly string[]): void {
  const { unlisted, stale } = compareBreaks(breaks, INTENDED[kind]);
  const lines = [
    ...unlisted.map((line) => `This break is not listed: ${line}`),
    ...stale.map((entry) => `This listed break does not occur: ${entry}`),
  ];
  assert.ok(
    lines.length === 0,
    `See "${kind}" in test/e2e/compatibility/intended-breaks.json.\n${lines.join('\n')}`,
  );
}
