/** Sagas that register a domain, which cannot be reversed. Each declares that step in another way. */
import {
  afterCommitWorkflow,
  defineForwardSaga,
  defineSaga,
  forwardWorkflow,
  repairWorkflow,
  sagaWorkflow,
} from '../../src/saga/workflow/index.ts';

export interface Site {
  readonly id: string;
}

type Activity = (input: { key: string }) => Promise<void>;

export interface SiteActivities {
  apply: Activity;
  register: Activity;
  doNothing: Activity;
  reverse(input: { key: string; stepKey: string }): Promise<void>;
}

const define = defineSaga<Site, SiteActivities>();
const reversible = { run: 'apply', compensate: 'reverse' } as const;
const namesOf = (workflow: string) => ({ workflow, repair: `${workflow}Repair` });

export const uncompensatedSaga = define({
  ...namesOf('uncompensated'),
  steps: {
    payment: reversible,
    domain: { run: 'register', compensate: false },
    hosting: reversible,
  },
});
export const uncompensated = sagaWorkflow(uncompensatedSaga, inTurn);
export const uncompensatedRepair = repairWorkflow(uncompensatedSaga);

export const optionalSaga = define({
  ...namesOf('optional'),
  steps: {
    payment: reversible,
    domain: { run: 'register', compensate: false, optional: true },
    hosting: reversible,
  },
});
export const optional = sagaWorkflow(optionalSaga, inTurn);

export const coveredSaga = define({
  ...namesOf('covered'),
  steps: {
    payment: reversible,
    domain: { run: 'register', compensatedBy: 'payment' },
    hosting: reversible,
  },
});
export const covered = sagaWorkflow(coveredSaga, inTurn);

export const emptyCompensationSaga = define({
  ...namesOf('emptyCompensation'),
  steps: {
    payment: reversible,
    domain: { run: 'register', compensate: 'doNothing' },
    hosting: reversible,
  },
});
export const emptyCompensation = sagaWorkflow(emptyCompensationSaga, inTurn);

export const committedSaga = define({
  ...namesOf('committed'),
  steps: { payment: reversible, hosting: reversible },
  afterCommit: { domain: { run: 'register', input: () => ({}) } },
});
export const committed = sagaWorkflow(committedSaga, async (saga) => {
  await saga.step('payment', {});
  await saga.step('hosting', {});
});
export const committedRepair = repairWorkflow(committedSaga);
export const committedAfterCommit = afterCommitWorkflow(committedSaga);

export const forwardSaga = defineForwardSaga<Site, SiteActivities>()({
  ...namesOf('forward'),
  steps: {
    domain: { run: 'register', input: () => ({}), rejections: { Taken: 'domain-taken' } },
    payment: { run: 'apply', input: () => ({}) },
    hosting: { run: 'apply', input: () => ({}) },
  },
});
export const forward = forwardWorkflow(forwardSaga);

async function inTurn(saga: {
  step(name: 'payment' | 'domain' | 'hosting', input: object): Promise<unknown>;
}): Promise<void> {
  await saga.step('payment', {});
  await saga.step('domain', {});
  await saga.step('hosting', {});
}
