import assert from 'node:assert/strict';
import { join } from 'node:path';
import { mock } from 'node:test';
import { ApplicationFailure } from '@temporalio/common';
import type { TestWorkflowEnvironment } from '@temporalio/testing';
import { bundleWorkflowCode, DefaultLogger } from '@temporalio/worker';
import type { WorkflowBundle } from '@temporalio/worker';
import { createTestKit, failurePoints } from '../../src/saga/testing/index.ts';
import type { TestKit, TestKitOptions } from '../../src/saga/testing/index.ts';
import type { SagaDefinition } from '../../src/saga/workflow/index.ts';
import { createTimeSkippingEnvironment } from '../support/time-skipping-server.ts';
import {
  committedSaga,
  coveredSaga,
  emptyCompensationSaga,
  forwardSaga,
  optionalSaga,
  uncompensatedSaga,
} from './domain-workflows.ts';
import type { Site, SiteActivities } from './domain-workflows.ts';

type Services = Pick<TestKitOptions<Site, string>, 'activities' | 'effects'>;

/** Services that apply each key once, and block a step after its compensation. */
function services() {
  const isLive = new Map<string, boolean>();
  const apply: SiteActivities['apply'] = ({ key }) =>
    Promise.resolve(void isLive.getOrInsert(key, true));
  const activities: SiteActivities = {
    apply,
    register: apply,
    doNothing: () => Promise.resolve(),
    reverse: ({ stepKey }) => Promise.resolve(void isLive.set(stepKey, false)),
  };
  const count = (step: string) => (site: Site) =>
    [site.id, `after-${site.id}`].filter((id) => isLive.get(`${id}:${step}`)).length;
  const effects = { payment: count('payment'), domain: count('domain'), hosting: count('hosting') };
  return { activities, effects };
}

describe('the test kit, with work that cannot be reversed,', () => {
  let environment: TestWorkflowEnvironment;
  let workflowBundle: WorkflowBundle;
  let kit: TestKit | undefined;

  before(async function () {
    this.timeout(180_000); // downloads on a fresh machine
    const workflowsPath = join(import.meta.dirname, 'domain-workflows.ts');
    [environment, workflowBundle] = await Promise.all([
      createTimeSkippingEnvironment(),
      bundleWorkflowCode({ workflowsPath, logger: new DefaultLogger('WARN') }),
    ]);
  });
  afterEach(async () => {
    mock.restoreAll();
    await kit?.close();
    kit = undefined;
  });
  after(() => environment.teardown());

  /** @returns a function that checks the failure point with a name. */
  async function open(saga: SagaDefinition<Site>, given: Services = services()) {
    const input = (id: string): Site => ({ id });
    const { check } = (kit = await createTestKit({
      saga,
      environment,
      workflowBundle,
      input,
      ...given,
    }));
    return (name: string) => check(failurePoints(saga).find((point) => point.name === name)!);
  }

  it('fails at each point that leaves the effect of a step with `compensate: false`', async () => {
    const check = await open(uncompensatedSaga);

    for (const name of [
      'late arrival at step domain',
      'late duplicate at step domain',
      'cancel at step domain',
      'terminate at step domain',
      'rejection at step hosting',
      'cancel at the commit',
    ]) {
      await assert.rejects(check(name), {
        name: 'SagaCheckError',
        message: /^.*step "domain" leaked.*`compensate: false`.*is cancelled.*`afterCommit`.*$/,
      });
    }
    await check('no failure');
    await check('rejection at step payment');
  });

  for (const [declaration, saga, cause] of [
    ['`optional` and `compensate: false`', optionalSaga, /`compensate: false`/],
    ['`compensatedBy`', coveredSaga, /compensation of step "payment" did not reverse/],
    ['a compensation that does nothing', emptyCompensationSaga, /did not reverse all of it/],
  ] as const) {
    it(`names the cause and \`afterCommit\` for a step with ${declaration}`, async () => {
      const check = await open(saga);

      await assert.rejects(check('rejection at step hosting'), {
        message: new RegExp(`step "domain" leaked.*${cause.source}.*\`afterCommit\``),
      });
    });
  }

  it('fails if a saga is confirmed without an optional step whose effect stands', async () => {
    const check = await open(optionalSaga);

    await assert.rejects(check('late arrival at step domain'), /is confirmed.*`afterCommit`/);
  });

  it('advises no option that a forward-only saga lacks, if its rejection leaves an effect', async () => {
    const { activities, effects } = services();
    let takenId = '';
    const register: SiteActivities['register'] = async (call) => {
      await activities.register(call);
      if (call.key === `${takenId}:domain`) throw ApplicationFailure.nonRetryable('', 'Taken');
    };
    await open(forwardSaga, { effects, activities: { ...activities, register } });
    const input = (id: string): Site => ({ id: (takenId = id) });

    await assert.rejects(kit!.check({ name: 'a taken domain', ends: 'cancelled', input }), {
      message: /leaked its effect: a rejection must have no effect\. The saga .* of 0×\. Calls/,
    });
  });

  it('warns of a measure that is named after no step', async () => {
    const emitWarning = mock.method(process, 'emitWarning', () => undefined);
    const { activities, effects } = services();
    const { domain, ...others } = effects;

    await open(uncompensatedSaga, { activities, effects: { ...others, domains: domain } });

    assert.equal(emitWarning.mock.callCount(), 1);
    assert.match(
      String(emitWarning.mock.calls[0]?.arguments[0]),
      /`domains`. Did you mean `domain`/,
    );
  });

  it('passes once the step is in `afterCommit`', async () => {
    const check = await open(committedSaga);

    await check('rejection at step hosting');
    await check('cancel at the commit');
    await check('late duplicate at step domain');
  });

  it('passes a check that has a measure, but no effect', async () => {
    const { activities, effects } = services();
    const register = activities.doNothing;
    const check = await open(uncompensatedSaga, {
      effects,
      activities: { ...activities, register },
    });

    await check('lost response at step domain');
    await check('late arrival at step domain');
    await check('rejection at step hosting');
  });
});
