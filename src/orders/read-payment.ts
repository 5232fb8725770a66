import type { Service } from '../platform/config/config.ts';
import { readCharge } from '../platform/downstream/charges.ts';
import type { ChargeStatus } from '../platform/downstream/charges.ts';
import type { SagaRef } from '../saga/model/index.ts';
import { keyOf } from '../workflows/order-saga.ts';

/** Asks the payment service for an order's charge, as `readCharge` does. */
export const readPayment = (
  payment: Service,
  { tenant, id }: Pick<SagaRef, 'tenant' | 'id'>,
  mustExist = false,
): Promise<ChargeStatus | undefined> =>
  readCharge({ ...payment, tenant }, keyOf(id, 'payment'), mustExist);
