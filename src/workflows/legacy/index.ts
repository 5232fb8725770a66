/**
 * The workflows of input version 1, as released in de654b5. Open orders replay on this code, so it is frozen:
 * it imports nothing from outside this folder, and no change may add, remove or reorder a command.
 */
export { placeOrder } from './place-order.js';
export { repairOrder } from './repair-order.js';
export type { PlaceOrderInput, RepairOrderInput } from './types.js';
