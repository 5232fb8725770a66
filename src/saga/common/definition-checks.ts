/** Repeats what the types say, for callers without types, and checks what they cannot say. */
interface Step {
  readonly key: string;
  readonly run: string;
  readonly compensate?: string;
  readonly compensatedBy?: string;
  readonly compensationInput?: unknown;
  readonly input?: unknown;
  readonly when?: unknown;
  readonly rejections?: object;
  readonly wait?: object;
}

interface Saga {
  readonly workflow: string;
  readonly repair: string;
  readonly isForwardOnly?: boolean;
  readonly steps: Readonly<Record<string, Step>>;
}

/** @throws TypeError that names the step and its mistake. */
export function requireComplete({ workflow, repair, steps, isForwardOnly }: Saga): void {
  if (!workflow || !repair || workflow === repair) {
    throw new TypeError('A saga needs two different workflow types, `workflow` and `repair`.');
  }
  const earlier = new Map<string, Step>();
  for (const [name, step] of Object.entries(steps)) {
    const mistake =
      mistakeOf(name, step, earlier) ??
      (isForwardOnly ? forwardMistakeOf : compensationMistakeOf)(step, earlier);
    if (mistake !== undefined) throw new TypeError(`The step "${name}" of ${workflow} ${mistake}.`);
    earlier.set(name, step);
  }
}

type Earlier = ReadonlyMap<string, Step>;

const keysOf = ({ key }: Step): string[] => [key, `comp:${key}`];

function mistakeOf(name: string, step: Step, earlier: Earlier): string | undefined {
  if (!step.run) return 'needs `run`, the name of its activity';
  if (/^\d+$/.test(name)) return 'needs a name that is not a number, as JavaScript reorders those';
  const [field] = Object.entries(step.wait ?? {}).find(([, value]) => !(value > 0)) ?? [];
  if (field !== undefined) return `needs a positive number as \`wait.${field}\``;
  const taken = [...earlier.values()].flatMap(keysOf);
  const key = keysOf(step).find((one) => taken.includes(one));
  return key && `has the key "${key}", like an earlier step`;
}

function compensationMistakeOf(step: Step, earlier: Earlier): string | undefined {
  if (step.compensatedBy !== undefined) {
    const other = earlier.get(step.compensatedBy);
    if (other?.compensate !== undefined && other.when === undefined) return undefined;
    return 'needs as `compensatedBy` an earlier step that has `compensate` and no `when`';
  }
  if (!step.compensate) return 'needs `compensate`, the name of the activity that compensates it';
  return typeof step.compensationInput === 'function'
    ? undefined
    : 'needs the function `compensationInput`';
}

function forwardMistakeOf(step: Step, earlier: Earlier): string | undefined {
  if (typeof step.input !== 'function') return 'needs the function `input`';
  if (step.compensate !== undefined) return 'cannot have `compensate` in a forward-only saga';
  return step.rejections !== undefined && earlier.size > 0
    ? 'cannot have `rejections`, because the steps before it cannot be taken back'
    : undefined;
}
