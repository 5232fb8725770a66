import { InvalidArgumentError } from 'commander';

/** Reads an option that takes comma-separated whole numbers, each `least` or more. */
export function wholeNumbers(least: number): (text: string) => readonly number[] {
  return (text) => {
    const numbers = text.split(',').map((part) => (/^\d+$/.test(part) ? Number(part) : NaN));
    if (numbers.every((number) => number >= least)) return numbers;
    throw new InvalidArgumentError(`It must be comma-separated whole numbers, ${least} or more.`);
  };
}
