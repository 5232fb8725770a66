/** Process: the inventory service. */
import { required } from '../../platform/config/config.ts';
import { isLoopback } from '../../platform/http/local-host.ts';
import { runService } from '../run-service.ts';
import { buildInventoryApp } from './app.ts';

await runService('inventory', buildInventoryApp, (config) => ({
  databaseUrl: required('INVENTORY_DATABASE_URL', config.inventoryDatabaseUrl),
  port: config.inventoryPort,
  portVariable: 'INVENTORY_PORT',
  token: isLoopback(config.host)
    ? config.inventoryToken
    : required(
        'INVENTORY_TOKEN',
        config.inventoryToken,
        `an inventory service that other hosts can reach (HOST=${config.host})`,
      ),
}));
