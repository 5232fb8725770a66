/** The goods of each rejected return whose debt has ended. */
import type { OrderFacts } from '../../client/instructions.ts';
import { goodsInstruction, goodsOf } from '../../client/rejected-returns.ts';
import { RefundOrigin } from './debt-notice.tsx';
import { Buttons } from './stuck.tsx';

interface GoodsNoticesProps extends OrderFacts {
  readonly canChange: boolean;
  readonly canOperate: boolean;
  readonly onRestock: (refundId: string) => void;
  readonly onAcknowledge: (refundId: string) => void;
}

export function GoodsNotices({ order, refunds, ...props }: GoodsNoticesProps) {
  return refunds.map((refund) => {
    const { refundId } = refund;
    const goods = goodsOf(order, refundId);
    if (!goods?.isDue) return null;
    const buttons = [
      {
        label: 'Restock',
        isMain: true,
        isAllowed: props.canChange,
        press: () => props.onRestock(refundId),
      },
      {
        label: 'Acknowledge',
        isAllowed: props.canOperate,
        press: () => props.onAcknowledge(refundId),
      },
    ];
    return (
      <div key={refundId} class="card stuck goods">
        <h2>Returned goods are not back in stock</h2>
        <p class="quiet">
          <RefundOrigin refund={refund} />
        </p>
        <p>
          <strong>{goodsInstruction(goods)}</strong>
        </p>
        <Buttons buttons={buttons} />
      </div>
    );
  });
}
