import type { Service } from '../platform/config.js';
import { readCharge } from '../platform/downstream/charges.js';
import type { ChargeStatus } from '../platform/downstream/charges.js';
import type { SagaRef } from '../saga/model/index.js';
import { keyOf } from '../workflows/order-saga.js';

/** Asks the payment service for an order's charge, as `readCharge` does. */
export const readPayment = (
  payment: Service,
  { tenant, id }: Pick<SagaRef, 'tenant' | 'id'>,
  mustExist = false,
): Promise<ChargeStatus | undefined> =>
  readCharge({ ...payment, tenant }, keyOf(id, 'payment'), mustExist);
