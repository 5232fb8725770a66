/**
 * Health check of a process that serves HTTP: `node deploy/app/ready.js URL [PATH …]` succeeds when the URL, and each
 * further path on its host, returns 2xx.
 */

/** 4 s, more than the 2 s that the process's own checks may take. */
const TIMEOUT_MS = 4_000;

const [url = '', ...paths] = process.argv.slice(2);
const signal = AbortSignal.timeout(TIMEOUT_MS);
try {
  for (const path of [url, ...paths]) {
    const response = await fetch(new URL(path, url), { signal });
    process.stdout.write(`${response.status} ${await response.text()}\n`);
    if (!response.ok) process.exitCode = 1;
  }
} catch (error) {
  process.stderr.write(`${url}: ${String(error)}\n`);
  process.exitCode = 1;
}
