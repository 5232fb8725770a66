import { v7 as uuidv7 } from 'uuid';

const ORDER_ID = /^ORD-[0-9a-f]{32}$/;

/** `ORD-` and 32 hex digits of a UUIDv7: unique without asking anyone, and new ones side by side in the index. */
export const mintOrderId = (): string => `ORD-${uuidv7().replaceAll('-', '')}`;

/** When an order's id was minted, in ms: the time is what a UUIDv7 begins with. */
export const mintedAtMs = (orderId: string): number =>
  Number.parseInt(orderId.slice('ORD-'.length, 'ORD-'.length + 12), 16);

export const isOrderId = (text: string): boolean => ORDER_ID.test(text);
