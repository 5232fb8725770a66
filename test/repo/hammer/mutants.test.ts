import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { LANES } from '../../../hammer/faults/faults.ts';
import { catcherIn } from '../../../hammer/mutants/judges.ts';
import type { MochaReport } from '../../../hammer/mutants/judges.ts';
import { MUTANTS } from '../../../hammer/mutants/mutants.ts';
import { resultsPage } from '../../../hammer/mutants/results-page.ts';
import { groupsOf } from '../../suites.ts';

const IN_CI = ['quick', 'integration'].flatMap(groupsOf).flat();

const urlOf = (file: string): URL => new URL(`../../../${file}`, import.meta.url);
const read = (file: string): string => readFileSync(urlOf(file), 'utf8');

describe('the mutants', () => {
  for (const mutant of MUTANTS) {
    it(`"${mutant.name}" still has its text to replace, and a judge`, () => {
      for (const { file, find, replace } of mutant.edits) {
        const times = read(file).split(find).length - 1;
        assert.equal(times, 1, `${file} contains this ${times} times:\n${find}`);
        assert.notEqual(find, replace);
      }
      if ('tests' in mutant) {
        const { files, grep = '' } = mutant.tests;
        assert.deepEqual(
          files.filter((file) => !IN_CI.includes(file)),
          [],
          'CI must run each test that judges a mutant.',
        );
        assert.ok(
          files.some((file) => read(file).includes(grep)),
          `No test has "${grep}".`,
        );
      } else {
        const faults = Object.values(LANES).flat();
        assert.ok(faults.some(({ name }) => new RegExp(mutant.faults).test(name)));
      }
    });
  }

  it('have different names', () => {
    assert.equal(new Set(MUTANTS.map(({ name }) => name)).size, MUTANTS.length);
  });
});

describe('the verdict of tests on a mutant', () => {
  const test = { title: 'caps', fullTitle: 'a refund caps' };
  const verdict = (report: Partial<MochaReport>) =>
    catcherIn({ passes: [], failures: [], ...report }, new Set([test.fullTitle]));

  it('names a test that passes without the mutant and fails with it', () => {
    assert.equal(verdict({ failures: [{ ...test, err: {} }] }), 'caps');
  });

  it('is a survival if all tests pass', () => {
    assert.equal(verdict({ passes: [test] }), undefined);
  });

  it('is an error after a failed hook, an uncaught error or a test that did not run', () => {
    const hook = { title: '"before all" hook', fullTitle: 'a refund "before all" hook', err: {} };

    assert.throws(() => verdict({ failures: [hook] }), /crashed/);
    assert.throws(() => verdict({ failures: [{ ...test, err: { uncaught: true } }] }), /crashed/);
    assert.throws(() => verdict({}), /Only 0 of 1/);
  });
});

describe('the table of the mutants’ results', () => {
  it('keeps the results of the mutants that a run leaves out', () => {
    const mutants = ['tried', 'left out', 'new'].map((name) => ({ name, mistake: 'none' }));
    const earlier = [
      '| tried    | none | caught: I1, I2 |',
      '| left out | none | caught: I3     |',
      '| removed  | none | caught: I4     |',
    ].join('\n');

    const page = resultsPage(mutants, { tried: { result: 'survived' } }, earlier);

    assert.deepEqual(page.match(/^.* none .*$/gm), [
      '| tried | none | survived |',
      '| left out | none | caught: I3 |',
      '| new | none | not tried yet |',
    ]);
  });
});
