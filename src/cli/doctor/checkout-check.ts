import { readCheckout } from '../../orders/store/checkout.ts';
import { pauseText } from '../checkout.ts';
import { plain } from '../terminal.ts';
import { check, ok, warn } from './check.ts';
import type { Check } from './check.ts';
import type { Databases } from './databases.ts';

/** A pause is only a warning, because an operator has chosen it. */
export const checkoutCheck = ({ readOrders }: Databases): Promise<Check> =>
  check('checkout', 'See "schema of orders".', async () => {
    const { pause, warning = '' } = await readOrders((_reader, pool) => readCheckout(pool));
    if (pause === null) return ok('not paused');
    const todo = `${plain(warning)} To take orders again: npx order-saga resume`;
    return warn(pauseText(pause), todo.trim());
  });
