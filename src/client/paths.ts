import { invalid } from './errors.ts';

function segment(name: string, id: string): string {
  if (typeof id === 'string' && id !== '') return encodeURIComponent(id);
  throw invalid(`${name} must be a string that is not empty.`);
}

export const orderPath = (orderId: string): string => `/orders/${segment('orderId', orderId)}`;

export const refundPath = (orderId: string, refundId: string): string =>
  `${orderPath(orderId)}/refunds/${segment('refundId', refundId)}`;
