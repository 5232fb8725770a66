import pg from 'pg';
import { driverUrl } from './url.ts';

const UNTRUSTED =
  'The certificate of Postgres is checked in every sslmode, unlike in psql. To keep that, add sslrootcert=/path/to/ca.pem ' +
  'to the URL, and use a host that the certificate names. For the weaker checks that psql makes with prefer, require ' +
  'and verify-ca, add uselibpqcompat=true.';

/** What to change in the URL, by the error's code and message. */
const ADVICE: readonly (readonly [RegExp, string])[] = [
  [
    /SELF_SIGNED_CERT|UNABLE_TO_(VERIFY|GET_ISSUER)|ERR_TLS_CERT_ALTNAME|CERT_HAS_EXPIRED/,
    UNTRUSTED,
  ],
  [
    /does not support SSL/,
    'Unlike psql, sslmode=prefer does not fall back on plain text. To connect without TLS, set sslmode=disable in the URL.',
  ],
  [
    /no encryption|SSL off|SSL required|connection is insecure/,
    'Unlike psql, a URL without sslmode uses no TLS. Add sslmode=verify-full, or uselibpqcompat=true&sslmode=require for what psql does.',
  ],
  [
    /unsupported startup parameter.*options/,
    'A pooler may not pass options on. Remove them from the URL, and set them on a role that only Order Saga uses, as in: alter role NAME set search_path = order_saga.',
  ],
  [
    /%3D.* requires a value/i,
    'A bare % or a space in the URL makes the driver encode all of it again. Percent-encode the password: write % as %25, and a space as %20.',
  ],
];

type Connected = (error: Error | null, client?: pg.Client) => void;

/** The method of `pg.Client` that lists what it sends at login. Its types leave it out. */
interface Login {
  getStartupConf(): Readonly<Record<string, string>>;
}

/** Every connection that the app queries. If it cannot connect, its error says what to change in the URL. */
export class DatabaseClient extends pg.Client implements Login {
  constructor(config: pg.ClientConfig = {}) {
    const { connectionString: url } = config;
    super(url === undefined ? config : { ...config, connectionString: driverUrl(url) });
  }

  /** `pg` reads a date in any other style as null. A pooler keeps a login's style for each client, which a SET might leak. */
  getStartupConf(): Readonly<Record<string, string>> {
    const parameters = (pg.Client.prototype as unknown as Login).getStartupConf.call(this);
    return { ...parameters, DateStyle: 'ISO, MDY' };
  }

  override connect(): Promise<pg.Client>;
  override connect(callback: Connected): void;
  override connect(callback?: Connected): Promise<pg.Client> | undefined {
    const connecting = this.open().then(() => this, withAdvice);
    if (callback === undefined) return connecting;
    connecting.then((client) => callback(null, client), callback);
    return undefined;
  }

  protected async open(): Promise<void> {
    await super.connect();
  }
}

function withAdvice(error: unknown): never {
  if (error instanceof Error) {
    const text = `${'code' in error ? String(error.code) : ''} ${error.message}`;
    const advice = ADVICE.find(([pattern]) => pattern.test(text))?.[1];
    if (advice !== undefined) error.message = `${error.message}. ${advice}`;
  }
  throw error;
}
