/** Process: the inventory service. */
import { required } from '../../platform/config.js';
import { runService } from '../run-service.js';
import { buildInventoryApp } from './app.js';

await runService('inventory', buildInventoryApp, (config) => ({
  databaseUrl: required('INVENTORY_DATABASE_URL', config.inventoryDatabaseUrl),
  port: config.inventoryPort,
  portVariable: 'INVENTORY_PORT',
  token: config.inventoryToken,
}));
