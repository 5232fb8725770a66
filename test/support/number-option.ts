import { InvalidArgumentError } from 'commander';

/** Parses a numeric option that must be `least` or more. */
export function atLeast(least: number): (value: string) => number {
  return (value) => {
    const number = value.trim() === '' ? NaN : Number(value);
    if (number >= least && number < Infinity) return number;
    throw new InvalidArgumentError(`It takes a number, ${least} or more.`);
  };
}
