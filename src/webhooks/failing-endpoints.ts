/** The one definition of a failing endpoint, for the metric and for `doctor`. */
import type { Query } from './queue.ts';

/** `failing`: the last attempt for one of its event types failed, within a day. `disabled`: it returned 410. */
export const ENDPOINT_FAULTS = ['failing', 'disabled'] as const;

export interface FailingEndpoint {
  readonly id: string;
  readonly tenant: string;
  readonly state: (typeof ENDPOINT_FAULTS)[number];
}

export const failingEndpoints = (query: Query): Promise<FailingEndpoint[]> =>
  query(`
    select endpoint_id as id, tenant, case status when 'enabled' then 'failing' else status end as state
    from webhook_endpoints e
    where status = 'disabled' and not is_switched_off or status = 'enabled' and exists (
      select from webhook_failures
      where endpoint_id = e.endpoint_id and event_type = any (e.events) and last_failed_at > now() - interval '1 day')
    order by created_at`);
