/** An operator's pause of the checkout. It stops the new orders of all tenants. */
export interface Pause {
  readonly who: string;
  /** The name of the operator's token. */
  readonly operator: string;
  readonly why: string;
  readonly since: string;
}

/** What `GET /checkout` returns. */
export interface Checkout {
  readonly pause: Pause | null;
  /** Names the connected APIs that ignore the pause. */
  readonly warning?: string;
}
