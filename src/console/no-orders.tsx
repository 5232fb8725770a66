import { Verbatim } from './labels.tsx';
import { LINKS } from './route.ts';

/** A shorter text matches only whole values. */
const MIN_PART_LENGTH = 3;

interface NoOrdersProps {
  /** The text of the search. */
  readonly q: string;
  /** A description of each filter that is set. */
  readonly filters: readonly string[];
}

/** Says why a list is empty, and what to try next. */
export function NoOrders({ q, filters }: NoOrdersProps) {
  if (filters.length === 0) return <p class="card quiet">{adviceFor(q)}</p>;
  return (
    <div class="card quiet">
      <p>No orders match with these filters:</p>
      <ul>
        {filters.map((filter) => (
          <li key={filter}>
            <Verbatim>{filter}</Verbatim>
          </li>
        ))}
      </ul>
      {q !== '' && <a href={LINKS.orders({ q })}>Search all orders</a>}
    </div>
  );
}

function adviceFor(q: string): string {
  if (q === '') return 'No orders yet.';
  if (q.length < MIN_PART_LENGTH)
    return `No orders match. Try at least ${MIN_PART_LENGTH} characters of a reference or customer.`;
  return 'No orders match. Check the text: the search takes a part of a reference or customer, the last 8 characters of an order ID, or a whole payment ID or refund ID (REF-…).';
}
