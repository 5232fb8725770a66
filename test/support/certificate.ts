import { readFile } from 'node:fs/promises';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { temporaryFolder } from './cleanup.ts';
import { execute } from './process.ts';

/** Makes a self-signed certificate for a host name or an IP address. */
export async function selfSigned(name: string) {
  const certificateFile = join(temporaryFolder('tls'), 'certificate.pem');
  const args = `req -x509 -newkey rsa:2048 -nodes -subj /CN=${name} -keyout - -out`.split(' ');
  const altName = `subjectAltName=${isIP(name) === 0 ? 'DNS' : 'IP'}:${name}`;
  const { stdout: key } = await execute('openssl', [...args, certificateFile, '-addext', altName]);
  return { key, cert: await readFile(certificateFile), certificateFile };
}
