import type { Client } from '@temporalio/client';
import type { Clients } from '../clients.ts';
import type { FaultControl } from '../../test/support/downstream.ts';
import type { Action } from '../journal.ts';
import type { Product } from '../product.ts';
import type { Random } from '../../test/support/random.ts';

/** Everything that a fault can act on. */
export interface FaultContext {
  readonly product: Product;
  readonly payment: FaultControl;
  readonly inventory: FaultControl;
  readonly temporal: Client;
  readonly clients: Clients;
  readonly random: Random;
  /** Waits for an order to be in flight, then writes the fault's start to the journal. */
  readonly markStart: () => Promise<void>;
  /** Reports that another fault interfered and this one missed its goal, so that it runs again. */
  readonly markMissed: () => void;
  /** Journals that the fault is about to cancel, terminate or reset an order's workflow. */
  readonly markTarget: (orderId: string) => void;
  /** Journals what staff have done. */
  readonly markAction: (action: Action, orderId: string) => void;
}

export interface PlannedFault {
  /** The kind of fault, a colon, and its target. */
  readonly name: string;
  readonly cause: (context: FaultContext) => Promise<void>;
}
