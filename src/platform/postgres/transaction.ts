export { inTransaction } from '../../saga/postgres/index.js';
