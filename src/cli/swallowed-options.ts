import type { Command } from 'commander';

/**
 * With an empty variable, `--reason $REASON --amount=300` has the reason "--amount=300" and no amount, so it would refund
 * everything. This rejects a value that is one of the command's own options.
 */
export function rejectSwallowedOptions(_program: Command, command: Command): void {
  for (const option of command.options) {
    const values: unknown[] = [command.getOptionValue(option.attributeName())].flat();
    const swallowed = values.map((value) => flagIn(command, value)).find(Boolean);
    if (swallowed !== undefined)
      command.error(`error: option '${option.flags}' has no value before '${swallowed}'`);
  }
}

/** The long flag of the option that this value would have set, as `--amount=300` and `-a300` do. */
function flagIn({ options }: Command, value: unknown): string | undefined {
  if (typeof value !== 'string') return undefined;
  // A random key may begin with "-a" too, so a short flag counts only with a number.
  const [, flag] = /^(--[\w-]+(?==|$)|-\w(?=\d*$))/.exec(value) ?? [];
  return flag && options.find(({ long, short }) => flag === long || flag === short)?.long;
}
