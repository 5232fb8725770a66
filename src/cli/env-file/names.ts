import { fileFormOf, isSecret } from '../../platform/config/secret-files.ts';
import { SETTINGS } from '../../platform/settings/index.ts';

/** Libraries read these. */
const OF_LIBRARIES = /^(?:PG(?:[A-Z]+|(?:CONNECT|CLIENT)_\w+)$|TEMPORAL_|OTEL_|NODE_)/;

const SECRET_OF_LIBRARIES = /(?:PASSWORD|_AUTH|_DATA)$|_GRPC_META_/;

/** The file may be shared, and another program's syntax must not stop this one. */
export const isOurs = (name: string): boolean =>
  OF_LIBRARIES.test(name) ||
  SETTINGS.some(
    (one) => one.name === name || (isSecret(one.name) && fileFormOf(one.name) === name),
  );

export const holdsSecret = (name: string): boolean =>
  isSecret(name) || SECRET_OF_LIBRARIES.test(name);
