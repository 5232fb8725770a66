/** The form of a row in the table of settings, and the readers that rows choose from. */
import { HTTP } from '../config/variables.ts';
import type { Credential, Variables } from '../config/variables.ts';

/** The long-running processes of a deployment. Compose has a container of each name. */
export const ALL_SERVERS = ['api', 'worker', 'payment', 'inventory'] as const;
export const API_AND_WORKER = ['api', 'worker'] as const;

interface Usage {
  /** `cli` is listed only if no other process uses the setting, because commands such as `doctor` read most of them. */
  readonly usedBy: readonly ((typeof ALL_SERVERS)[number] | 'launcher' | 'cli')[];
  /** The comment in `.env.example`: one line or several. */
  readonly description: string | readonly string[];
  /**
   * By default, docker-compose.yml must pass the user's value to each container in `usedBy`, with no other default.
   * `own default` allows another default, `fixed` ignores the user's value, and `omitted` passes nothing.
   */
  readonly compose?: 'own default' | 'fixed' | 'omitted';
  /** False keeps the value out of stack.json, so a command or process that joins a running stack does not inherit it. */
  readonly inStackFile?: false;
}

export interface Setting extends Usage {
  /** The environment variable. */
  readonly name: string;
  /** The default, as a user would write it. Undefined if there is none, or if it depends on other settings. */
  readonly default?: string | undefined;
}

interface ParsedSetting<T> extends Setting {
  readonly read: (variables: Variables) => T;
}

interface Reader<T> {
  readonly default?: string;
  readonly read: (variables: Variables, name: string) => T;
}

/** Settings by the name of their field in the configuration. */
export type Section = Readonly<Record<string, Setting | ParsedSetting<unknown>>>;

export type Values<S extends Section> = {
  readonly [
    K in keyof S as S[K] extends ParsedSetting<unknown> ? K : never
  ]: S[K] extends ParsedSetting<infer T> ? T : never;
};

export function setting<T>(name: string, reader: Reader<T>, usage: Usage): ParsedSetting<T> {
  const read = (variables: Variables): T => reader.read(variables, name);
  return { ...usage, name, default: reader.default, read };
}

/** A variable without a field of its own. An SDK reads it, or the reader of another setting does. */
export function readElsewhere(name: string, usage: Omit<Setting, 'name'>): Setting {
  return { ...usage, name };
}

export function readSection<S extends Section>(section: S, variables: Variables): Values<S> {
  const values = Object.entries(section).flatMap(([field, row]) =>
    'read' in row ? [[field, row.read(variables)]] : [],
  );
  return Object.fromEntries(values) as Values<S>;
}

export const optionalText: Reader<string | undefined> = { read: (from, name) => from.text(name) };

export const text = (fallback: string): Reader<string> => ({
  default: fallback,
  read: (from, name) => from.text(name) ?? fallback,
});

export const optionalInteger = (min: number, max: number): Reader<number | undefined> => ({
  read: (from, name) => from.integer(name, undefined, min, max),
});

export const integer = (fallback: number, min: number, max: number): Reader<number> => ({
  default: String(fallback),
  read: (from, name) => from.integer(name, fallback, min, max),
});

export const port = (fallback: number, min = 1): Reader<number> => integer(fallback, min, 65_535);

export const optionalFlag: Reader<boolean | undefined> = { read: (from, name) => from.flag(name) };

export const offByDefault: Reader<boolean> = {
  default: 'off',
  read: (from, name) => from.flag(name) ?? false,
};

export const oneOf = <T extends string>(
  fallback: NoInfer<T>,
  allowed: readonly T[],
): Reader<T> => ({
  default: fallback,
  read: (from, name) => from.oneOf(name, fallback, allowed),
});

export const url = (protocols: readonly string[]): Reader<string | undefined> => ({
  read: (from, name) => from.url(name, protocols),
});

/** An address of the API, without a trailing slash, so that paths can be appended. */
export const apiUrl: Reader<string | undefined> = {
  read(from, name) {
    const value = from.url(name, HTTP);
    if (value === undefined) return undefined;
    const { origin, pathname, username, password, search, hash } = new URL(value);
    if (username + password + search + hash !== '') {
      from.reject(`${name} must have no credentials, query or fragment.`);
    }
    return `${origin}${pathname.replace(/\/+$/, '')}`;
  },
};

export const credentials: Reader<readonly Credential[]> = {
  read: (from, name) => from.credentials(name),
};

export const addresses: Reader<readonly string[]> = { read: (from, name) => from.addresses(name) };

/** Converts the result of a reader, and keeps its default. */
export const mapped = <T, U>(reader: Reader<T>, convert: (value: T) => U): Reader<U> => ({
  ...reader,
  read: (from, name) => convert(reader.read(from, name)),
});
