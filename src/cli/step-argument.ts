import { InvalidArgumentError } from 'commander';
import { patternOfSteps } from '../workflows/order-saga.ts';
import type { StepName } from '../workflows/order-saga.ts';

/** Replaces commander's check of the choices, because `custom#NAME` stands for any name. */
export const stepParser =
  (choices: readonly string[]) =>
  (step: string): StepName => {
    if (patternOfSteps(choices).test(step)) return step;
    throw new InvalidArgumentError(`Allowed choices are ${choices.join(', ')}.`);
  };
