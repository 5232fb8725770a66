import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { temporaryFolder } from '../../support/cleanup.ts';
import { temporalConfig } from '../../../src/platform/temporal/connect.ts';
import { writeTemporalProfile } from '../../../src/launcher/data-folder.ts';

describe('the Temporal connection settings', () => {
  it('treat an empty variable as unset', async () => {
    const folder = temporaryFolder('profile');
    const set = {
      TEMPORAL_ADDRESS: '127.0.0.1:7233',
      TEMPORAL_CONFIG_FILE: await writeTemporalProfile(folder),
    };
    const nothing = {
      TEMPORAL_NAMESPACE: '',
      TEMPORAL_API_KEY: '',
      TEMPORAL_TLS: ' ',
      TEMPORAL_TLS_CLIENT_CERT_PATH: '',
    };

    const { dataConverter, ...config } = temporalConfig({ ...set, ...nothing });

    assert.deepEqual({ ...temporalConfig(set), dataConverter }, { ...config, dataConverter });
    await rm(folder, { recursive: true });
  });
});
