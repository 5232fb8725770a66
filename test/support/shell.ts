import { execute } from './process.ts';

/** The variables that replace the manual's ports 3000, 3001 and so on. */
const PORTS = ['PORT', 'PAYMENT_PORT', 'INVENTORY_PORT', 'POINTS_PORT', 'FRAUD_PORT'] as const;

export interface Shell {
  /** The last value that a block gave `ORDER_ID`. */
  orderId: string;
  /** Runs a block, with only its ports changed. @returns its output. @throws Error if a command fails. */
  readonly paste: (block: string, options?: { readonly cwd?: string }) => Promise<string>;
}

/** The code blocks of a document that are in one language. */
export const blocksOf = (markdown: string, language = 'sh'): readonly string[] =>
  [...markdown.matchAll(/^```(\w+)\n([\s\S]*?)^```$/gm)]
    .filter(([, name]) => name === language)
    .map(([, , block = '']) => block);

/** Replaces the ports in a block with those of a stack. */
export const moved = (block: string, env: Readonly<Record<string, string>>): string =>
  // One pass, because a replacement may itself begin with 3001.
  block.replaceAll(
    /(?<=127\.0\.0\.1:)300([0-4])(?!\d)/g,
    (port, index: string) => env[PORTS[Number(index)] ?? ''] ?? port,
  );

/** A reader's shell for a stack. `ORDER_ID` carries over from one block to the next. */
export function openShell(
  env: Readonly<Record<string, string>>,
  base: Readonly<Record<string, string | undefined>> = { PATH: process.env['PATH'] },
): Shell {
  const shell: Shell = {
    orderId: '',
    paste: async (block, { cwd } = {}) => {
      const script = `${moved(block, env)}\nprintf '\\nORDER_ID=%s' "$ORDER_ID"`;
      const { stdout } = await execute('sh', ['-e', '-c', script], {
        env: { ...base, ORDER_ID: shell.orderId },
        cwd,
      });
      const end = stdout.lastIndexOf('\nORDER_ID=');
      shell.orderId = stdout.slice(end + '\nORDER_ID='.length);
      return stdout.slice(0, end);
    },
  };
  return shell;
}
