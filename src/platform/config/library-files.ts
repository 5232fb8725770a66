/** The certificates, keys and profiles that Temporal's SDK, OpenTelemetry and `pg` read by themselves, without a limit. */
import { isTooLarge, TOO_LARGE } from './small-files.ts';
import type { Environment } from './variables.ts';

const PATH_VARIABLE =
  /^(?:TEMPORAL_(?:CONFIG_FILE|TLS_\w+_PATH)|OTEL_EXPORTER_OTLP_\w*(?:CERTIFICATE|CLIENT_KEY))$/;
const URL_VARIABLE = /^(?:PAYMENT_|INVENTORY_)?DATABASE_URL$/;
const PATH_PARAMETER = /^ssl(?:rootcert|cert|key)$/;

/** @returns a problem for each such file that is past the limit. */
export function oversizedLibraryFiles(env: Environment): readonly string[] {
  return Object.entries(env)
    .flatMap(([name, value = '']) => filesIn(name, value.trim()))
    .filter(({ path }) => isTooLarge(path))
    .map(({ setting }) => `The file that ${setting} names ${TOO_LARGE}.`);
}

function filesIn(name: string, value: string): readonly { setting: string; path: string }[] {
  if (PATH_VARIABLE.test(name)) return [{ setting: name, path: value }];
  if (!URL_VARIABLE.test(name) || !URL.canParse(value)) return [];
  return [...new URL(value).searchParams]
    .filter(([parameter]) => PATH_PARAMETER.test(parameter))
    .map(([parameter, path]) => ({ setting: `${parameter} in ${name}`, path }));
}
