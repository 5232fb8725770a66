import { v7 as uuidv7 } from 'uuid';

const ORDER_ID = /^ORD-[0-9a-f]{32}$/;

/** `ORD-` and the 32 hex digits of a UUIDv7. It needs no coordination, and new ids are adjacent in the index. */
export const mintOrderId = (): string => `ORD-${uuidv7().replaceAll('-', '')}`;

/** The id's creation time in ms. A UUIDv7 begins with it. */
export const mintedAtMs = (orderId: string): number =>
  Number.parseInt(orderId.slice('ORD-'.length, 'ORD-'.length + 12), 16);

export const isOrderId = (text: string): boolean => ORDER_ID.test(text);
