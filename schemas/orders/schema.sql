-- The orders database after all migrations: its tables with their indexes and triggers, and then its functions.
-- It is for reading, and nothing runs it. `node scripts/schemas.ts` generates it.
-- Each "See" names the files in migrations/orders whose comments explain what follows.

-- See 0040.
CREATE TABLE account_attention (
  order_id  text NOT NULL,
  attention text NOT NULL,
  CONSTRAINT account_attention_pkey PRIMARY KEY (order_id, attention)
);

-- See 0040.
CREATE TABLE account_checks (
  check_id bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  order_id text NOT NULL,
  CONSTRAINT account_checks_pkey PRIMARY KEY (check_id)
);
CREATE INDEX account_checks_order_id ON account_checks (order_id);

-- See 0041.
CREATE TABLE checkout_pause (
  is_only_row boolean NOT NULL DEFAULT true,
  who         text NOT NULL,
  operator    text NOT NULL,
  why         text NOT NULL,
  since       timestamp with time zone NOT NULL DEFAULT now(),
  CONSTRAINT checkout_pause_pkey PRIMARY KEY (is_only_row),
  CONSTRAINT checkout_pause_is_only_row_check CHECK (is_only_row)
);

-- See 0001, 0018.
CREATE TABLE claims (
  tenant          text NOT NULL,
  scope           text NOT NULL,
  key_digest      text NOT NULL,
  idempotency_key text,
  request_hash    text NOT NULL,
  resource_id     text NOT NULL,
  workflow_id     text NOT NULL,
  status          text NOT NULL DEFAULT 'processing'::text,
  answer_status   integer,
  answer_headers  jsonb,
  answer_body     text,
  created_at      timestamp with time zone NOT NULL DEFAULT now(),
  completed_at    timestamp with time zone,
  expires_at      timestamp with time zone,
  CONSTRAINT claims_pkey PRIMARY KEY (tenant, scope, key_digest),
  CONSTRAINT claims_answer_status_check CHECK (answer_status >= 200 AND answer_status <= 599),
  CONSTRAINT claims_check CHECK ((status = 'completed'::text) = (completed_at IS NOT NULL AND expires_at IS NOT NULL AND answer_status IS NOT NULL AND answer_headers IS NOT NULL AND answer_body IS NOT NULL)),
  CONSTRAINT claims_idempotency_key_check CHECK (char_length(idempotency_key) >= 1 AND char_length(idempotency_key) <= 255),
  CONSTRAINT claims_key_digest_check CHECK (key_digest ~ '^[0-9a-f]{64}$'::text),
  CONSTRAINT claims_request_hash_check CHECK (request_hash ~ '^[0-9a-f]{64}$'::text),
  CONSTRAINT claims_resource_id_check CHECK (char_length(resource_id) >= 1 AND char_length(resource_id) <= 64),
  CONSTRAINT claims_scope_check CHECK (char_length(scope) >= 1 AND char_length(scope) <= 64),
  CONSTRAINT claims_status_check CHECK (status = ANY (ARRAY['processing'::text, 'completed'::text])),
  CONSTRAINT claims_tenant_check CHECK (char_length(tenant) >= 1 AND char_length(tenant) <= 64),
  CONSTRAINT claims_workflow_id_check CHECK (char_length(workflow_id) >= 1 AND char_length(workflow_id) <= 255)
);
CREATE INDEX claims_expires_at ON claims (expires_at)
  WHERE expires_at IS NOT NULL;
CREATE INDEX claims_resource_id ON claims (resource_id);
CREATE TRIGGER redact BEFORE INSERT OR UPDATE OF idempotency_key ON claims FOR EACH ROW
  EXECUTE FUNCTION redact_part();

-- See 0002, 0016.
CREATE TABLE client_tokens (
  token_digest text NOT NULL,
  kind         text NOT NULL,
  name         text NOT NULL,
  created_at   timestamp with time zone NOT NULL DEFAULT now(),
  expires_at   timestamp with time zone,
  tenant       text,
  is_read_only boolean NOT NULL DEFAULT false,
  CONSTRAINT client_tokens_pkey PRIMARY KEY (token_digest),
  CONSTRAINT client_tokens_kind_check CHECK (kind = ANY (ARRAY['tenant'::text, 'operator'::text, 'staff'::text])),
  CONSTRAINT client_tokens_limits_check CHECK ((kind = 'staff'::text) = (tenant IS NOT NULL OR is_read_only)),
  CONSTRAINT client_tokens_name_check CHECK (name ~ '^[A-Za-z0-9._-]{1,64}$'::text),
  CONSTRAINT client_tokens_tenant_check CHECK (tenant ~ '^[A-Za-z0-9._-]{1,64}$'::text),
  CONSTRAINT client_tokens_token_digest_check CHECK (token_digest ~ '^[0-9a-f]{64}$'::text)
);
CREATE INDEX client_tokens_client ON client_tokens (kind, name);

-- See 0005.
CREATE TABLE compared_workflows (
  queue          text NOT NULL,
  compared_until timestamp with time zone NOT NULL,
  CONSTRAINT compared_workflows_pkey PRIMARY KEY (queue)
);

-- See 0031, 0032, 0034.
CREATE TABLE held_resolves (
  saga_id  text NOT NULL,
  order_id text NOT NULL,
  hold     jsonb NOT NULL,
  CONSTRAINT held_resolves_pkey PRIMARY KEY (saga_id)
);
CREATE INDEX held_resolves_order_id ON held_resolves (order_id);
CREATE TRIGGER note_change AFTER INSERT OR DELETE ON held_resolves FOR EACH ROW
  EXECUTE FUNCTION note_order_change();
CREATE TRIGGER note_hold AFTER INSERT ON held_resolves FOR EACH ROW
  EXECUTE FUNCTION note_hold();

-- See 0012.
CREATE TABLE leases (
  name       text NOT NULL,
  expires_at timestamp with time zone NOT NULL,
  CONSTRAINT leases_pkey PRIMARY KEY (name)
);

-- See 0034.
CREATE TABLE money_actions (
  action_id bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  order_id  text NOT NULL,
  refund_id text,
  action    text NOT NULL,
  who       text NOT NULL,
  operator  text,
  why       text NOT NULL,
  at        timestamp with time zone NOT NULL DEFAULT clock_timestamp(),
  details   jsonb NOT NULL DEFAULT '{}'::jsonb,
  CONSTRAINT money_actions_pkey PRIMARY KEY (action_id)
);
CREATE INDEX money_actions_order_id ON money_actions (order_id);
CREATE TRIGGER note_change AFTER INSERT ON money_actions FOR EACH ROW
  EXECUTE FUNCTION note_order_change();
CREATE TRIGGER redact BEFORE INSERT OR UPDATE ON money_actions FOR EACH ROW
  EXECUTE FUNCTION redact_money_action();

-- See 0013, 0018, 0021, 0037.
CREATE TABLE operator_actions (
  action_id    bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  saga         text NOT NULL,
  tenant       text NOT NULL,
  saga_id      text NOT NULL,
  step         text NOT NULL,
  action       text NOT NULL,
  who          text NOT NULL,
  operator     text,
  why          text NOT NULL,
  at           timestamp with time zone NOT NULL,
  is_signalled boolean NOT NULL,
  terms        jsonb,
  CONSTRAINT operator_actions_pkey PRIMARY KEY (action_id),
  CONSTRAINT operator_actions_action_check CHECK (action = ANY (ARRAY['retry'::text, 'resolve'::text]))
);
CREATE INDEX operator_actions_resolved ON operator_actions (at)
  WHERE action = 'resolve'::text;
CREATE INDEX operator_actions_saga_id ON operator_actions (saga_id);
CREATE TRIGGER complete_resolve BEFORE INSERT ON operator_actions FOR EACH ROW
  WHEN (new.action = 'resolve'::text AND (new.step = ANY (ARRAY['payment'::text, 'refund'::text])))
  EXECUTE FUNCTION complete_resolve();
CREATE TRIGGER note_retry AFTER INSERT ON operator_actions FOR EACH ROW
  WHEN (new.action = 'retry'::text AND new.operator IS NOT NULL AND NOT new.is_signalled)
  EXECUTE FUNCTION note_retry();
CREATE TRIGGER redact BEFORE INSERT OR UPDATE ON operator_actions FOR EACH ROW
  EXECUTE FUNCTION redact_part();

-- See 0032.
CREATE TABLE order_change_times (
  changed_at timestamp with time zone NOT NULL,
  order_id   text NOT NULL,
  tenant     text NOT NULL,
  created_at timestamp with time zone NOT NULL,
  CONSTRAINT order_change_times_pkey PRIMARY KEY (changed_at, order_id) INCLUDE (tenant, created_at)
);

-- See 0026.
CREATE TABLE order_money_times (
  is_resolve boolean NOT NULL,
  at         timestamp with time zone NOT NULL,
  order_id   text NOT NULL,
  CONSTRAINT order_money_times_pkey PRIMARY KEY (is_resolve, at, order_id)
);

-- See 0014, 0021, 0026, 0032, 0034, 0035, 0040.
CREATE TABLE order_payments (
  order_id             text NOT NULL,
  view                 jsonb NOT NULL,
  seen_at              jsonb NOT NULL,
  follows_compensation boolean NOT NULL,
  settlements          jsonb NOT NULL,
  owed_minor           bigint NOT NULL,
  announced            jsonb NOT NULL,
  open_state           text,
  dispute_changed_at   timestamp with time zone[],
  is_overpaid          boolean NOT NULL DEFAULT false,
  dispute_changes      jsonb NOT NULL DEFAULT '[]'::jsonb,
  CONSTRAINT order_payments_pkey PRIMARY KEY (order_id)
);
CREATE INDEX order_payments_open ON order_payments (order_id)
  WHERE open_state IS NOT NULL;
CREATE INDEX order_payments_overpaid ON order_payments (order_id)
  WHERE is_overpaid;
CREATE INDEX order_payments_owed ON order_payments (order_id)
  WHERE owed_minor > 0;
CREATE INDEX order_payments_refund_ids ON order_payments USING gin (jsonb_path_query_array(view, '$."providerRefunds"[*]."id"'::jsonpath));
CREATE INDEX order_payments_returned ON order_payments (order_id)
  WHERE view @? '$."providerRefunds"[*]."returnedReason"'::jsonpath;
CREATE TRIGGER note_change_on_insert AFTER INSERT ON order_payments FOR EACH ROW
  EXECUTE FUNCTION note_order_change();
CREATE TRIGGER note_change_on_update AFTER UPDATE ON order_payments FOR EACH ROW
  WHEN ((new.view - 'version'::text) IS DISTINCT FROM (old.view - 'version'::text) OR new.settlements IS DISTINCT FROM old.settlements OR new.owed_minor IS DISTINCT FROM old.owed_minor)
  EXECUTE FUNCTION note_order_change();
CREATE TRIGGER note_dispute_change BEFORE INSERT OR UPDATE OF view ON order_payments FOR EACH ROW
  EXECUTE FUNCTION note_dispute_change();
CREATE TRIGGER note_money_times AFTER INSERT OR UPDATE ON order_payments FOR EACH ROW
  EXECUTE FUNCTION note_money_times();
CREATE TRIGGER note_read AFTER UPDATE OF seen_at, open_state ON order_payments FOR EACH ROW
  WHEN (new.seen_at <> old.seen_at OR new.open_state IS DISTINCT FROM old.open_state)
  EXECUTE FUNCTION note_payment_read();
CREATE TRIGGER redact BEFORE UPDATE OF settlements ON order_payments FOR EACH ROW
  WHEN (new.settlements <> old.settlements)
  EXECUTE FUNCTION redact_settlements();

-- See 0009, 0010, 0012, 0014, 0015, 0018, 0021, 0032, 0039.
CREATE TABLE order_refunds (
  refund_id           text NOT NULL,
  order_id            text NOT NULL,
  amount_minor        bigint NOT NULL,
  currency            text NOT NULL,
  restock             boolean NOT NULL,
  request             jsonb,
  failed_later_at     timestamp with time zone,
  failed_later_code   text,
  tenant              text NOT NULL,
  workflow_id         text NOT NULL,
  plan                text[] NOT NULL,
  status              text NOT NULL DEFAULT 'processing'::text,
  decision            text,
  reason              text,
  steps               jsonb,
  undone_by           text,
  checked_at          timestamp with time zone,
  cancel_requested_at timestamp with time zone,
  created_at          timestamp with time zone NOT NULL DEFAULT now(),
  updated_at          timestamp with time zone NOT NULL DEFAULT now(),
  step_notes          jsonb,
  items               jsonb,
  redacted_at         timestamp with time zone,
  CONSTRAINT order_refunds_pkey PRIMARY KEY (refund_id),
  CONSTRAINT order_refunds_decision_check CHECK (decision = ANY (ARRAY['keep'::text, 'undo'::text])),
  CONSTRAINT order_refunds_status_check CHECK (status = ANY (ARRAY['processing'::text, 'needs_attention'::text, 'confirmed'::text, 'cancelled'::text]))
);
CREATE INDEX order_refunds_created ON order_refunds (created_at);
CREATE INDEX order_refunds_failed_later ON order_refunds (failed_later_at)
  WHERE failed_later_at IS NOT NULL;
CREATE INDEX order_refunds_open ON order_refunds ((status = 'needs_attention'::text), COALESCE(checked_at, updated_at))
  WHERE status <> ALL (ARRAY['confirmed'::text, 'cancelled'::text]);
CREATE INDEX order_refunds_order_id ON order_refunds (order_id);
CREATE INDEX order_refunds_workflow_id ON order_refunds (workflow_id);
CREATE TRIGGER note_change_on_insert AFTER INSERT ON order_refunds FOR EACH ROW
  EXECUTE FUNCTION note_order_change();
CREATE TRIGGER note_change_on_update AFTER UPDATE OF updated_at ON order_refunds FOR EACH ROW
  WHEN (new.updated_at <> old.updated_at)
  EXECUTE FUNCTION note_order_change();
CREATE TRIGGER payment_read_on_insert AFTER INSERT ON order_refunds FOR EACH ROW
  EXECUTE FUNCTION payment_read_for_refund();
CREATE TRIGGER redact BEFORE UPDATE ON order_refunds FOR EACH ROW
  WHEN (new.redacted_at IS NOT NULL)
  EXECUTE FUNCTION redact_row();
CREATE TRIGGER webhook_on_insert AFTER INSERT ON order_refunds FOR EACH ROW
  WHEN (webhook_refund_event(new.status, new.failed_later_at) IS NOT NULL)
  EXECUTE FUNCTION webhook_write_event();
CREATE TRIGGER webhook_on_stuck_insert AFTER INSERT ON order_refunds FOR EACH ROW
  WHEN (new.status = 'needs_attention'::text)
  EXECUTE FUNCTION webhook_write_event('stuck');
CREATE TRIGGER webhook_on_stuck_update AFTER UPDATE OF status, steps ON order_refunds FOR EACH ROW
  WHEN (new.status = 'needs_attention'::text AND (old.status <> 'needs_attention'::text OR (webhook_stuck_steps(new.steps) <> ALL (ARRAY[webhook_stuck_steps(old.steps), '[]'::text]))))
  EXECUTE FUNCTION webhook_write_event('stuck');
CREATE TRIGGER webhook_on_update AFTER UPDATE OF status, failed_later_at ON order_refunds FOR EACH ROW
  WHEN (webhook_refund_event(new.status, new.failed_later_at) <> COALESCE(webhook_refund_event(old.status, old.failed_later_at), ''::text))
  EXECUTE FUNCTION webhook_write_event();

-- See 0017.
CREATE TABLE order_search (
  order_id   text NOT NULL,
  tenant     text NOT NULL,
  created_at timestamp with time zone NOT NULL,
  parts      bytea NOT NULL,
  grams      integer[] NOT NULL,
  wholes     bigint[] NOT NULL,
  CONSTRAINT order_search_pkey PRIMARY KEY (order_id)
);
CREATE INDEX order_search_terms ON order_search USING gin (grams, wholes) WITH (gin_pending_list_limit='512');

-- See 0017, 0025.
CREATE TABLE order_search_backlog (
  after_id text NOT NULL,
  CONSTRAINT order_search_backlog_pkey PRIMARY KEY (after_id)
);

-- See 0001, 0007, 0008, 0009, 0010, 0012, 0013, 0017, 0018, 0020, 0021, 0024, 0026, 0032, 0035, 0036.
CREATE TABLE orders (
  order_id            text NOT NULL,
  tenant              text NOT NULL,
  workflow_id         text NOT NULL,
  user_id             text,
  amount_minor        integer,
  currency            text NOT NULL,
  items               jsonb NOT NULL,
  payment_method      text NOT NULL,
  status              text NOT NULL DEFAULT 'processing'::text,
  decision            text,
  reason              text,
  steps               jsonb,
  undone_by           text,
  checked_at          timestamp with time zone,
  cancel_requested_at timestamp with time zone,
  created_at          timestamp with time zone NOT NULL DEFAULT now(),
  updated_at          timestamp with time zone NOT NULL DEFAULT now(),
  plan                text[],
  amount_minor_64     bigint,
  reference           text,
  metadata            jsonb,
  payment_customer    text,
  return_url          text,
  cancelled_by        jsonb,
  step_notes          jsonb,
  response_version    integer,
  redacted_at         timestamp with time zone,
  description         text,
  settled_refunds     jsonb,
  captured_minor      bigint,
  charged_at          timestamp with time zone,
  CONSTRAINT orders_pkey PRIMARY KEY (order_id),
  CONSTRAINT orders_amount_check CHECK (COALESCE(amount_minor_64, amount_minor::bigint, 0::bigint) > 0) NOT VALID,
  CONSTRAINT orders_amount_minor_check CHECK (amount_minor > 0),
  CONSTRAINT orders_check CHECK ((NOT decision IS DISTINCT FROM 'undo'::text) = (reason IS NOT NULL)),
  CONSTRAINT orders_check1 CHECK (status <> 'confirmed'::text OR decision = 'keep'::text),
  CONSTRAINT orders_check2 CHECK ((status <> ALL (ARRAY['cancelled'::text, 'compensating'::text, 'needs_attention'::text])) OR decision = 'undo'::text),
  CONSTRAINT orders_currency_check CHECK (currency ~ '^[A-Z]{3}$'::text),
  CONSTRAINT orders_decision_check CHECK (decision = ANY (ARRAY['keep'::text, 'undo'::text])),
  CONSTRAINT orders_order_id_check CHECK (order_id ~ '^ORD-[0-9a-f]{32}$'::text),
  CONSTRAINT orders_payment_method_check CHECK (payment_method <> ''::text) NOT VALID,
  CONSTRAINT orders_status_check CHECK (status = ANY (ARRAY['processing'::text, 'compensating'::text, 'needs_attention'::text, 'confirmed'::text, 'cancelled'::text])),
  CONSTRAINT orders_tenant_check CHECK (char_length(tenant) >= 1 AND char_length(tenant) <= 64),
  CONSTRAINT orders_undone_by_check CHECK (char_length(undone_by) >= 1 AND char_length(undone_by) <= 255),
  CONSTRAINT orders_user_id_check CHECK (user_id <> ''::text) NOT VALID,
  CONSTRAINT orders_workflow_id_check CHECK (char_length(workflow_id) >= 1 AND char_length(workflow_id) <= 255)
);
CREATE INDEX orders_attention_created ON orders (created_at DESC, order_id DESC)
  WHERE status = 'needs_attention'::text;
CREATE INDEX orders_created ON orders (created_at DESC, order_id DESC);
CREATE INDEX orders_open ON orders ((status = 'needs_attention'::text), COALESCE(checked_at, updated_at)) INCLUDE (status, currency, amount_minor, created_at)
  WHERE status <> ALL (ARRAY['confirmed'::text, 'cancelled'::text]);
CREATE INDEX orders_reference_created ON orders (reference, created_at DESC, order_id DESC)
  WHERE reference IS NOT NULL;
CREATE INDEX orders_status_created ON orders (status, created_at DESC, order_id DESC)
  WHERE status <> 'needs_attention'::text;
CREATE INDEX orders_tenant_created ON orders (tenant, created_at DESC, order_id DESC);
CREATE INDEX orders_tenant_reference_created ON orders (tenant, reference, created_at DESC, order_id DESC)
  WHERE reference IS NOT NULL;
CREATE INDEX orders_tenant_status_created ON orders (tenant, status, created_at DESC, order_id DESC);
CREATE INDEX orders_tenant_user_created ON orders (tenant, user_id, created_at DESC, order_id DESC);
CREATE INDEX orders_user_created ON orders (user_id, created_at DESC, order_id DESC);
CREATE INDEX orders_workflow_id ON orders (workflow_id);
CREATE TRIGGER keep_charge_time BEFORE UPDATE OF steps, step_notes, captured_minor ON orders FOR EACH ROW
  WHEN (old.charged_at IS NULL AND (old.decision IS NULL AND COALESCE(old.steps, old.step_notes) IS NOT NULL OR old.captured_minor IS NULL AND new.captured_minor IS NOT NULL))
  EXECUTE FUNCTION keep_charge_time();
CREATE TRIGGER note_change AFTER UPDATE OF cancel_requested_at, captured_minor, settled_refunds, redacted_at ON orders FOR EACH ROW
  WHEN (new.cancel_requested_at IS DISTINCT FROM old.cancel_requested_at OR new.captured_minor IS DISTINCT FROM old.captured_minor OR new.settled_refunds IS DISTINCT FROM old.settled_refunds OR new.redacted_at IS DISTINCT FROM old.redacted_at)
  EXECUTE FUNCTION note_order_change();
CREATE TRIGGER note_late_steps AFTER INSERT OR UPDATE OF updated_at, created_at ON orders FOR EACH ROW
  WHEN ((new.updated_at - new.created_at) > '00:01:00'::interval)
  EXECUTE FUNCTION note_order_change('steps');
CREATE TRIGGER note_money_times AFTER INSERT OR UPDATE OF settled_refunds ON orders FOR EACH ROW
  WHEN (new.settled_refunds IS NOT NULL)
  EXECUTE FUNCTION note_money_times();
CREATE TRIGGER redact BEFORE UPDATE ON orders FOR EACH ROW
  WHEN (new.redacted_at IS NOT NULL)
  EXECUTE FUNCTION redact_row();
CREATE TRIGGER search_on_insert_or_delete AFTER INSERT OR DELETE ON orders FOR EACH ROW
  EXECUTE FUNCTION search_write();
CREATE TRIGGER search_on_update AFTER UPDATE ON orders FOR EACH ROW
  WHEN (new.tenant IS DISTINCT FROM old.tenant OR new.created_at IS DISTINCT FROM old.created_at OR new.user_id IS DISTINCT FROM old.user_id OR new.reference IS DISTINCT FROM old.reference OR new.metadata IS DISTINCT FROM old.metadata OR search_payment_id(new.steps, new.step_notes) IS DISTINCT FROM search_payment_id(old.steps, old.step_notes))
  EXECUTE FUNCTION search_write();
CREATE TRIGGER webhook_on_failed_insert AFTER INSERT ON orders FOR EACH ROW
  WHEN (new.decision = 'undo'::text)
  EXECUTE FUNCTION webhook_write_failure();
CREATE TRIGGER webhook_on_failed_update AFTER UPDATE OF decision ON orders FOR EACH ROW
  WHEN (new.decision = 'undo'::text AND old.decision IS DISTINCT FROM 'undo'::text)
  EXECUTE FUNCTION webhook_write_failure();
CREATE TRIGGER webhook_on_insert AFTER INSERT ON orders FOR EACH ROW
  WHEN (webhook_order_event(new.status, new.steps) IS NOT NULL)
  EXECUTE FUNCTION webhook_write_event();
CREATE TRIGGER webhook_on_update AFTER UPDATE OF status, steps ON orders FOR EACH ROW
  WHEN (webhook_order_event(new.status, new.steps) <> COALESCE(webhook_order_event(old.status, old.steps), ''::text))
  EXECUTE FUNCTION webhook_write_event();

-- See 0014.
CREATE TABLE payment_feed (
  is_only_row boolean NOT NULL DEFAULT true,
  cursor      text,
  read_at     timestamp with time zone NOT NULL DEFAULT now(),
  CONSTRAINT payment_feed_pkey PRIMARY KEY (is_only_row),
  CONSTRAINT payment_feed_is_only_row_check CHECK (is_only_row)
);

-- See 0014.
CREATE TABLE payment_reads (
  read_id    bigint NOT NULL GENERATED ALWAYS AS IDENTITY,
  order_id   text NOT NULL,
  due_at     timestamp with time zone NOT NULL DEFAULT now(),
  created_at timestamp with time zone NOT NULL DEFAULT now(),
  CONSTRAINT payment_reads_pkey PRIMARY KEY (read_id)
);
CREATE INDEX payment_reads_due ON payment_reads (due_at);
CREATE INDEX payment_reads_order_id ON payment_reads (order_id);
CREATE INDEX payment_reads_unreadable ON payment_reads (created_at)
  WHERE due_at = 'infinity'::timestamp with time zone;

-- See 0013, 0018, 0022, 0031, 0037.
CREATE TABLE persistent_calls (
  saga            text NOT NULL,
  tenant          text NOT NULL,
  saga_id         text NOT NULL,
  step            text NOT NULL,
  leases          jsonb NOT NULL DEFAULT '{}'::jsonb,
  is_blocked      boolean NOT NULL DEFAULT false,
  is_in_doubt     boolean NOT NULL,
  result          jsonb,
  last_error      text,
  last_attempt_at timestamp with time zone,
  last_attempt_in bigint[],
  CONSTRAINT persistent_calls_pkey PRIMARY KEY (saga_id, step, saga, tenant)
);
CREATE TRIGGER redact BEFORE INSERT OR UPDATE ON persistent_calls FOR EACH ROW
  EXECUTE FUNCTION redact_part();
CREATE TRIGGER redact_details BEFORE INSERT OR UPDATE ON persistent_calls FOR EACH ROW
  WHEN (new.result ? 'details'::text)
  EXECUTE FUNCTION redact_call_details();

-- See 0007, 0021, 0034, 0037.
CREATE TABLE settings (
  is_only_row      boolean NOT NULL DEFAULT true,
  workflow_version integer NOT NULL,
  level_4_since    timestamp with time zone,
  account_since    timestamp with time zone NOT NULL DEFAULT now(),
  deployment_id    uuid NOT NULL DEFAULT gen_random_uuid(),
  CONSTRAINT settings_pkey PRIMARY KEY (is_only_row),
  CONSTRAINT settings_is_only_row_check CHECK (is_only_row)
);

-- See 0010, 0018, 0019.
CREATE TABLE webhook_deliveries (
  delivery_id      text NOT NULL,
  event_id         text NOT NULL,
  endpoint_id      text NOT NULL,
  status           text NOT NULL DEFAULT 'pending'::text,
  round            integer NOT NULL DEFAULT 1,
  round_attempts   integer NOT NULL DEFAULT 0,
  overdue_at       timestamp with time zone,
  attempts         integer NOT NULL DEFAULT 0,
  last_status_code integer,
  last_error       text,
  last_attempt_at  timestamp with time zone,
  created_at       timestamp with time zone NOT NULL DEFAULT now(),
  redacted_at      timestamp with time zone,
  event_type       text,
  last_response    text,
  CONSTRAINT webhook_deliveries_pkey PRIMARY KEY (delivery_id),
  CONSTRAINT webhook_deliveries_event_id_fkey FOREIGN KEY (event_id) REFERENCES webhook_events(event_id) ON DELETE CASCADE,
  CONSTRAINT webhook_deliveries_status_check CHECK (status = ANY (ARRAY['pending'::text, 'succeeded'::text, 'failed'::text]))
);
CREATE INDEX webhook_deliveries_endpoint ON webhook_deliveries (endpoint_id, created_at, delivery_id);
CREATE INDEX webhook_deliveries_event_id ON webhook_deliveries (event_id);
CREATE INDEX webhook_deliveries_overdue ON webhook_deliveries (overdue_at)
  WHERE status = 'pending'::text AND overdue_at IS NOT NULL;
CREATE INDEX webhook_deliveries_queued ON webhook_deliveries (endpoint_id, created_at)
  WHERE status = 'pending'::text AND overdue_at IS NULL;
CREATE INDEX webhook_deliveries_queued_by_type ON webhook_deliveries (endpoint_id, event_type, created_at)
  WHERE status = 'pending'::text AND overdue_at IS NULL;
CREATE INDEX webhook_deliveries_started ON webhook_deliveries (endpoint_id, round_attempts)
  WHERE status = 'pending'::text AND overdue_at IS NOT NULL;
CREATE TRIGGER redact BEFORE UPDATE ON webhook_deliveries FOR EACH ROW
  WHEN (new.redacted_at IS NOT NULL)
  EXECUTE FUNCTION redact_row();
CREATE TRIGGER webhook_attempt AFTER UPDATE OF attempts ON webhook_deliveries FOR EACH ROW
  WHEN (new.attempts > old.attempts)
  EXECUTE FUNCTION webhook_count_attempt();

-- See 0010, 0019, 0039.
CREATE TABLE webhook_endpoints (
  endpoint_id     text NOT NULL,
  tenant          text NOT NULL,
  url             text NOT NULL,
  events          text[] NOT NULL,
  secret          text,
  old_secrets     jsonb NOT NULL DEFAULT '[]'::jsonb,
  status          text NOT NULL DEFAULT 'enabled'::text,
  created_at      timestamp with time zone NOT NULL DEFAULT now(),
  credentials     text,
  is_switched_off boolean NOT NULL DEFAULT false,
  CONSTRAINT webhook_endpoints_pkey PRIMARY KEY (endpoint_id),
  CONSTRAINT webhook_endpoints_status_check CHECK (status = ANY (ARRAY['enabled'::text, 'disabled'::text, 'deleted'::text]))
);
CREATE INDEX webhook_endpoints_tenant ON webhook_endpoints (tenant);

-- See 0010, 0018.
CREATE TABLE webhook_events (
  event_id    text NOT NULL,
  tenant      text NOT NULL,
  type        text NOT NULL,
  order_id    text NOT NULL,
  snapshot    jsonb,
  body        text,
  created_at  timestamp with time zone NOT NULL DEFAULT now(),
  redacted_at timestamp with time zone,
  CONSTRAINT webhook_events_pkey PRIMARY KEY (event_id)
);
CREATE INDEX webhook_events_created ON webhook_events (created_at);
CREATE INDEX webhook_events_order_id ON webhook_events (order_id);
CREATE TRIGGER redact BEFORE UPDATE ON webhook_events FOR EACH ROW
  WHEN (new.redacted_at IS NOT NULL)
  EXECUTE FUNCTION redact_row();

-- See 0019, 0023.
CREATE TABLE webhook_failures (
  endpoint_id      text NOT NULL,
  event_type       text NOT NULL,
  failures         integer NOT NULL DEFAULT 1,
  last_failed_at   timestamp with time zone NOT NULL DEFAULT now(),
  last_status_code integer,
  last_probed_at   timestamp with time zone NOT NULL DEFAULT now(),
  CONSTRAINT webhook_failures_pkey PRIMARY KEY (endpoint_id, event_type)
);

-- See 0021.
CREATE FUNCTION complete_resolve()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
declare
  id text := coalesce((select order_id from order_refunds where refund_id = new.saga_id), new.saga_id);
begin
  -- A signal that was sent through Temporal alone has no terms, and gets what the stored view showed at its time.
  if new.terms is null and exists (select from settings where workflow_version >= 4 and level_4_since <= new.at) then
    new.terms := jsonb_build_object('view', (
      select jsonb_set(view, '{providerRefunds}', (
        select coalesce(jsonb_agg(refund), '[]') from jsonb_array_elements(view -> 'providerRefunds') as refund
        where (seen_at ->> concat(refund ->> 'id', ':', refund ->> 'status'))::timestamptz <= new.at))
      from order_payments where order_id = id));
  end if;
  -- After a restore, the money that the resolve follows may have come back since.
  if jsonb_typeof(new.terms -> 'view') = 'object' then
    insert into payment_reads (order_id) values (id);
  end if;
  return new;
end
$function$;

-- See 0038.
CREATE FUNCTION home_of_calls()
 RETURNS bigint[]
 LANGUAGE plpgsql
 STABLE
AS $function$
declare
  cluster_id bigint;
begin
  if has_function_privilege('pg_control_system()', 'execute') then
    select system_identifier into cluster_id from pg_control_system();
  end if;
  return array['persistent_calls'::regclass::bigint, cluster_id, current_setting('server_version_num')::bigint / 10000];
end
$function$;

-- See 0037.
CREATE FUNCTION is_dump_of(home bigint[])
 RETURNS boolean
 LANGUAGE plpgsql
 STABLE STRICT
AS $function$
declare
  present bigint[] := home_of_calls();
begin
  return home[1] <> present[1] or (home[2] <> present[2] and home[3] = present[3]);
end
$function$;

-- See 0018.
CREATE FUNCTION is_redacted(id text)
 RETURNS boolean
 LANGUAGE sql
 STABLE
AS $function$
  select exists (select from orders where order_id = id and redacted_at is not null)
    or exists (select from order_refunds where refund_id = id and redacted_at is not null)
$function$;

-- See 0035.
CREATE FUNCTION keep_charge_time()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
declare
  charging text := case when 'capture' = any (old.plan) then 'capture' else 'payment' end;
begin
  new.charged_at := coalesce(
    (select (step ->> 'endedAt')::timestamptz from jsonb_array_elements(old.steps) as step
      where step ->> 'name' = charging and step ->> 'state' = 'done'),
    case when old.step_notes -> charging ->> 'state' = 'done' then (old.step_notes -> charging ->> 'endedAt')::timestamptz end,
    case when old.captured_minor is null and new.captured_minor is not null then clock_timestamp() end);
  return new;
end
$function$;

-- See 0026.
CREATE FUNCTION money_times_at(document jsonb, path jsonpath)
 RETURNS SETOF timestamp with time zone
 LANGUAGE sql
 STABLE
AS $function$
  select iso::timestamptz from jsonb_array_elements_text(jsonb_path_query_array(document, path)) as iso
  where iso ~ '^[0-9]{4}-' and iso !~ '^0000'
$function$;

-- See 0026.
CREATE FUNCTION money_times_of(view jsonb, seen_at jsonb, dispute_changed_at timestamp with time zone[], settlements jsonb)
 RETURNS TABLE(is_resolve boolean, at timestamp with time zone)
 LANGUAGE sql
 STABLE
AS $function$
  select false, * from money_times_at(view, '$.providerRefunds[*].createdAt')
  union all select false, * from money_times_at(seen_at, '$.keyvalue() ? (@.key like_regex ":failed$").value')
  union all select false, * from unnest(dispute_changed_at)
  union all select true, * from money_times_at(settlements, '$[*].at')
$function$;

-- See 0035.
CREATE FUNCTION note_dispute_change()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
begin
  if new.view -> 'dispute' <> coalesce(old.view -> 'dispute', 'null') then
    new.dispute_changed_at := new.dispute_changed_at || now();
    new.dispute_changes := new.dispute_changes || jsonb_build_object('at', clock_timestamp(),
      'id', new.view #> '{dispute,id}', 'status', new.view #> '{dispute,status}', 'amount', new.view #> '{dispute,amount}');
  end if;
  return new;
end
$function$;

-- See 0034.
CREATE FUNCTION note_hold()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
begin
  perform record_hold(new);
  return null;
end
$function$;

-- See 0026.
CREATE FUNCTION note_money_times()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
begin
  if tg_table_name = 'orders' then
    insert into order_money_times (is_resolve, at, order_id)
    select true, *, new.order_id from (
      select * from money_times_at(new.settled_refunds, '$[*].at')
      except select * from money_times_at(old.settled_refunds, '$[*].at')) as added
    on conflict do nothing;
  else
    insert into order_money_times (is_resolve, at, order_id)
    select *, new.order_id from (
      select * from money_times_of(new.view, new.seen_at, new.dispute_changed_at, new.settlements)
      except select * from money_times_of(old.view, old.seen_at, old.dispute_changed_at, old.settlements)) as added
    on conflict do nothing;
  end if;
  return null;
end
$function$;

-- See 0040.
CREATE FUNCTION note_order_change()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
begin
  insert into order_change_times (changed_at, order_id, tenant, created_at)
  select case when tg_argv[0] = 'steps' then updated_at else now() end, order_id, tenant, created_at
  from orders where order_id = coalesce(new.order_id, old.order_id)
  on conflict do nothing;
  perform request_account_check(coalesce(new.order_id, old.order_id));
  return null;
end
$function$;

-- See 0040.
CREATE FUNCTION note_payment_read()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
begin
  perform request_account_check(new.order_id);
  return null;
end
$function$;

-- See 0037.
CREATE FUNCTION note_retry()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
begin
  update persistent_calls set last_attempt_at = new.at, last_attempt_in = home_of_calls()
  where saga_id = new.saga_id and step = new.step;
  return null;
end
$function$;

-- See 0014.
CREATE FUNCTION payment_read_for_refund()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
begin
  insert into payment_reads (order_id) select order_id from order_payments where order_id = new.order_id;
  return null;
end
$function$;

-- See 0034.
CREATE FUNCTION record_hold(held held_resolves)
 RETURNS void
 LANGUAGE sql
AS $function$
  insert into money_actions (order_id, refund_id, action, who, operator, why, at)
  select held.order_id, nullif(held.saga_id, held.order_id), 'hold',
    held.hold ->> 'who', held.hold ->> 'operator', held.hold ->> 'why', (held.hold ->> 'at')::timestamptz
  -- A hold with terms is a resolve that takes effect at once, and its step lists that.
  where held.hold ? 'who' and not held.hold ? 'terms'
$function$;

-- See 0022.
CREATE FUNCTION redact_call_details()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
begin
  if is_redacted(new.saga_id) then new.result := redacted_step(new.step, new.result, true); end if;
  return new;
end
$function$;

-- See 0034.
CREATE FUNCTION redact_money_action()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
begin
  if is_redacted(new.order_id) then new := jsonb_populate_record(new, redacted(to_jsonb(new))); end if;
  return new;
end
$function$;

-- See 0034.
CREATE FUNCTION redact_order(id text)
 RETURNS void
 LANGUAGE plpgsql
AS $function$
declare
  saga_ids text[] := id || array(select refund_id from order_refunds where order_id = id);
begin
  update claims set idempotency_key = null where resource_id = any (saga_ids);
  update order_refunds set redacted_at = coalesce(redacted_at, now()) where order_id = id;
  update orders set redacted_at = coalesce(redacted_at, now()) where order_id = id;
  update operator_actions set why = why where saga_id = any (saga_ids);
  update money_actions set why = why where order_id = id;
  update persistent_calls set result = result where saga_id = any (saga_ids);
  update order_payments set settlements = redacted(settlements) where order_id = id;
  update webhook_events set redacted_at = now() where order_id = id;
  update webhook_deliveries set redacted_at = now() where event_id in (select event_id from webhook_events where order_id = id);
end
$function$;

-- See 0018.
CREATE FUNCTION redact_part()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
begin
  if tg_table_name = 'claims' then
    -- A key may contain an email address. A replay needs only its digest.
    if is_redacted(new.resource_id) then new.idempotency_key := null; end if;
  elsif not is_redacted(new.saga_id) then
    return new;
  elsif tg_table_name = 'persistent_calls' then
    new.result := redacted(new.result);
    if new.last_error is not null then new.last_error := '[redacted]'; end if;
  elsif tg_op = 'INSERT' then
    -- A finished saga takes no new action. This is a history's copy, which no longer equals the stored one.
    return null;
  else
    new := jsonb_populate_record(new, redacted(to_jsonb(new)));
  end if;
  return new;
end
$function$;

-- See 0022.
CREATE FUNCTION redact_row()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
begin
  if tg_table_name = 'webhook_events' then
    new.snapshot := redacted_steps(new.snapshot, true);
    new.body := redacted(jsonb_set_lax(
      new.body::jsonb, '{data}', redacted_steps(new.body::jsonb -> 'data', false), false));
  end if;
  return jsonb_populate_record(new, redacted(redacted_steps(to_jsonb(new), true)));
end
$function$;

-- See 0034.
CREATE FUNCTION redact_settlements()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
begin
  if is_redacted(new.order_id) then new.settlements := redacted(new.settlements); end if;
  return new;
end
$function$;

-- See 0018.
CREATE FUNCTION redacted(document jsonb, is_request boolean DEFAULT false)
 RETURNS jsonb
 LANGUAGE plpgsql
 IMMUTABLE
AS $function$
begin
  if jsonb_typeof(document) = 'array' then
    return (select coalesce(jsonb_agg(redacted(value) order by n), '[]') from jsonb_array_elements(document) with ordinality as e (value, n));
  elsif jsonb_typeof(document) is distinct from 'object' then
    return document;
  end if;
  return (select coalesce(jsonb_object_agg(key, case
    when value = 'null' then value
    when key in ('user_id', 'userId', 'reference', 'description', 'payment_customer', 'return_url', 'last_response') then 'null'
    when key = 'metadata' then '{}'
    when key in ('payment_method', 'who', 'why', 'lastError', 'compensationLastError')
      or key = 'reason' and (is_request or document ? 'refundId' and document -> 'steps' <> '[]')
      then '"[redacted]"'
    else redacted(value, key = 'request') end), '{}') from jsonb_each(document));
end
$function$;

-- See 0022.
CREATE FUNCTION redacted_step(name text, step jsonb, is_stored boolean)
 RETURNS jsonb
 LANGUAGE sql
 IMMUTABLE
AS $function$
  select case when name in ('payment', 'inventory', 'capture', 'refund', 'restock') then step
    else (step - 'details') || jsonb_strip_nulls(jsonb_build_object('details', (
      select jsonb_object_agg(key, value) from jsonb_each(step -> 'details')
      where is_stored and (key = 'outcome' or key = 'code' and step ->> 'state' = 'refused'))))
  end
$function$;

-- See 0022.
CREATE FUNCTION redacted_steps(subject jsonb, is_stored boolean)
 RETURNS jsonb
 LANGUAGE plpgsql
 IMMUTABLE
AS $function$
begin
  if jsonb_typeof(subject -> 'steps') = 'array' then
    subject := jsonb_set(subject, '{steps}', (
      select coalesce(jsonb_agg(redacted_step(step ->> 'name', step, is_stored) order by n), '[]')
      from jsonb_array_elements(subject -> 'steps') with ordinality as steps (step, n)));
  end if;
  if jsonb_typeof(subject -> 'step_notes') = 'object' then
    subject := jsonb_set(subject, '{step_notes}', (
      select coalesce(jsonb_object_agg(key, redacted_step(key, value, is_stored)), '{}')
      from jsonb_each(subject -> 'step_notes')));
  end if;
  return subject;
end
$function$;

-- See 0040.
CREATE FUNCTION request_account_check(id text)
 RETURNS void
 LANGUAGE plpgsql
AS $function$
begin
  insert into account_checks (order_id) select id
  where exists (select from order_refunds where order_id = id and (status = 'cancelled' or failed_later_at is not null))
    or exists (select from order_payments where order_id = id and view @? '$.providerRefunds[*] ? (@.status == "failed")')
    or exists (select from account_attention where order_id = id);
end
$function$;

-- See 0017.
CREATE FUNCTION search_add_backlog()
 RETURNS boolean
 LANGUAGE plpgsql
AS $function$
declare
  from_id text := (select after_id from order_search_backlog for update);
  to_id text;
begin
  if from_id is null then return false; end if;
  select max(order_id) into to_id from (select order_id from orders where order_id > from_id order by 1 limit 1000) batch;
  if to_id is null then
    delete from order_search_backlog;
    -- Statistics of an empty table would make the planner scan it for each order.
    if from_id <> '' then analyze order_search; end if;
    return false;
  end if;
  insert into order_search select s.* from orders o, search_row(o) s where o.order_id > from_id and o.order_id <= to_id
  on conflict do nothing;
  update order_search_backlog set after_id = to_id;
  return true;
end
$function$;

-- See 0017.
CREATE FUNCTION search_digest(folded bytea)
 RETURNS bigint
 LANGUAGE sql
 IMMUTABLE
AS $function$ select ('x' || encode(substr(sha256(folded), 1, 8), 'hex'))::bit(64)::bigint $function$;

-- See 0017.
CREATE FUNCTION search_fold(value text)
 RETURNS bytea
 LANGUAGE plpgsql
 IMMUTABLE STRICT
AS $function$
declare
  is_ascii boolean := value !~ '[^\x01-\x7f]';
  folded bytea;
begin
  if not is_ascii and getdatabaseencoding() = 'UTF8' then value := normalize(value, nfkc); end if;
  folded := convert_to(lower(ltrim(btrim(value, E' \t\r\n'), '# ') collate "C"), 'UTF8');
  if is_ascii then return folded; end if;
  return (
    select decode(coalesce(string_agg(coalesce(search_letters() ->> letter[1], letter[1]), '' order by n), ''), 'hex')
    from regexp_matches(encode(folded, 'hex') collate "C", '[0-7].|[cd].{3}|e.{5}|f.{7}', 'g') with ordinality as letters (letter, n));
end
$function$;

-- See 0017.
CREATE FUNCTION search_grams(folded bytea)
 RETURNS integer[]
 LANGUAGE plpgsql
 IMMUTABLE STRICT
AS $function$
declare
  grams integer[] := '{}';
  gram integer := 0;
begin
  for i in 0 .. length(folded) - 1 loop
    gram := (gram & 65535) << 8 | get_byte(folded, i);
    if i >= 2 then grams := grams || gram; end if;
  end loop;
  return grams;
end
$function$;

-- See 0017.
CREATE FUNCTION search_id_digest(id bytea)
 RETURNS bigint
 LANGUAGE sql
 IMMUTABLE
AS $function$ select search_digest('\x00'::bytea || substr(id, length(id) - 7)) $function$;

-- See 0017.
CREATE FUNCTION search_letters()
 RETURNS jsonb
 LANGUAGE sql
 IMMUTABLE
AS $function$ select '{
  "c380":"c3a0","c381":"c3a1","c382":"c3a2","c383":"c3a3","c384":"c3a4","c385":"c3a5","c386":"c3a6","c387":"c3a7","c388":"c3a8","c389":"c3a9",
  "c38a":"c3aa","c38b":"c3ab","c38c":"c3ac","c38d":"c3ad","c38e":"c3ae","c38f":"c3af","c390":"c3b0","c391":"c3b1","c392":"c3b2","c393":"c3b3",
  "c394":"c3b4","c395":"c3b5","c396":"c3b6","c398":"c3b8","c399":"c3b9","c39a":"c3ba","c39b":"c3bb","c39c":"c3bc","c39d":"c3bd","c39e":"c3be",
  "c39f":"7373","c480":"c481","c482":"c483","c484":"c485","c486":"c487","c488":"c489","c48a":"c48b","c48c":"c48d","c48e":"c48f","c490":"c491",
  "c492":"c493","c494":"c495","c496":"c497","c498":"c499","c49a":"c49b","c49c":"c49d","c49e":"c49f","c4a0":"c4a1","c4a2":"c4a3","c4a4":"c4a5",
  "c4a6":"c4a7","c4a8":"c4a9","c4aa":"c4ab","c4ac":"c4ad","c4ae":"c4af","c4b0":"69","c4b1":"69","c4b4":"c4b5","c4b6":"c4b7","c4b9":"c4ba","c4bb":"c4bc",
  "c4bd":"c4be","c581":"c582","c583":"c584","c585":"c586","c587":"c588","c58a":"c58b","c58c":"c58d","c58e":"c58f","c590":"c591","c592":"c593",
  "c594":"c595","c596":"c597","c598":"c599","c59a":"c59b","c59c":"c59d","c59e":"c59f","c5a0":"c5a1","c5a2":"c5a3","c5a4":"c5a5","c5a6":"c5a7",
  "c5a8":"c5a9","c5aa":"c5ab","c5ac":"c5ad","c5ae":"c5af","c5b0":"c5b1","c5b2":"c5b3","c5b4":"c5b5","c5b6":"c5b7","c5b8":"c3bf","c5b9":"c5ba",
  "c5bb":"c5bc","c5bd":"c5be","c681":"c993","c682":"c683","c684":"c685","c686":"c994","c687":"c688","c689":"c996","c68a":"c997","c68b":"c68c",
  "c68e":"c79d","c68f":"c999","c690":"c99b","c691":"c692","c693":"c9a0","c694":"c9a3","c696":"c9a9","c697":"c9a8","c698":"c699","c69c":"c9af",
  "c69d":"c9b2","c69f":"c9b5","c6a0":"c6a1","c6a2":"c6a3","c6a4":"c6a5","c6a6":"ca80","c6a7":"c6a8","c6a9":"ca83","c6ac":"c6ad","c6ae":"ca88",
  "c6af":"c6b0","c6b1":"ca8a","c6b2":"ca8b","c6b3":"c6b4","c6b5":"c6b6","c6b7":"ca92","c6b8":"c6b9","c6bc":"c6bd","c78d":"c78e","c78f":"c790",
  "c791":"c792","c793":"c794","c795":"c796","c797":"c798","c799":"c79a","c79b":"c79c","c79e":"c79f","c7a0":"c7a1","c7a2":"c7a3","c7a4":"c7a5",
  "c7a6":"c7a7","c7a8":"c7a9","c7aa":"c7ab","c7ac":"c7ad","c7ae":"c7af","c7b4":"c7b5","c7b6":"c695","c7b7":"c6bf","c7b8":"c7b9","c7ba":"c7bb",
  "c7bc":"c7bd","c7be":"c7bf","c880":"c881","c882":"c883","c884":"c885","c886":"c887","c888":"c889","c88a":"c88b","c88c":"c88d","c88e":"c88f",
  "c890":"c891","c892":"c893","c894":"c895","c896":"c897","c898":"c899","c89a":"c89b","c89c":"c89d","c89e":"c89f","c8a0":"c69e","c8a2":"c8a3",
  "c8a4":"c8a5","c8a6":"c8a7","c8a8":"c8a9","c8aa":"c8ab","c8ac":"c8ad","c8ae":"c8af","c8b0":"c8b1","c8b2":"c8b3","c8ba":"e2b1a5","c8bb":"c8bc",
  "c8bd":"c69a","c8be":"e2b1a6","c981":"c982","c983":"c680","c984":"ca89","c985":"ca8c","c986":"c987","c988":"c989","c98a":"c98b","c98c":"c98d",
  "c98e":"c98f","cd85":"ceb9","cdb0":"cdb1","cdb2":"cdb3","cdb6":"cdb7","cdbf":"cfb3","ce86":"ceac","ce88":"cead","ce89":"ceae","ce8a":"ceaf",
  "ce8c":"cf8c","ce8e":"cf8d","ce8f":"cf8e","ce91":"ceb1","ce92":"ceb2","ce93":"ceb3","ce94":"ceb4","ce95":"ceb5","ce96":"ceb6","ce97":"ceb7",
  "ce98":"ceb8","ce99":"ceb9","ce9a":"ceba","ce9b":"cebb","ce9c":"cebc","ce9d":"cebd","ce9e":"cebe","ce9f":"cebf","cea0":"cf80","cea1":"cf81",
  "cea3":"cf83","cea4":"cf84","cea5":"cf85","cea6":"cf86","cea7":"cf87","cea8":"cf88","cea9":"cf89","ceaa":"cf8a","ceab":"cf8b","cf82":"cf83",
  "cf8f":"cf97","cf98":"cf99","cf9a":"cf9b","cf9c":"cf9d","cf9e":"cf9f","cfa0":"cfa1","cfa2":"cfa3","cfa4":"cfa5","cfa6":"cfa7","cfa8":"cfa9",
  "cfaa":"cfab","cfac":"cfad","cfae":"cfaf","cfb7":"cfb8","cfba":"cfbb","cfbd":"cdbb","cfbe":"cdbc","cfbf":"cdbd","d080":"d190","d081":"d191",
  "d082":"d192","d083":"d193","d084":"d194","d085":"d195","d086":"d196","d087":"d197","d088":"d198","d089":"d199","d08a":"d19a","d08b":"d19b",
  "d08c":"d19c","d08d":"d19d","d08e":"d19e","d08f":"d19f","d090":"d0b0","d091":"d0b1","d092":"d0b2","d093":"d0b3","d094":"d0b4","d095":"d0b5",
  "d096":"d0b6","d097":"d0b7","d098":"d0b8","d099":"d0b9","d09a":"d0ba","d09b":"d0bb","d09c":"d0bc","d09d":"d0bd","d09e":"d0be","d09f":"d0bf",
  "d0a0":"d180","d0a1":"d181","d0a2":"d182","d0a3":"d183","d0a4":"d184","d0a5":"d185","d0a6":"d186","d0a7":"d187","d0a8":"d188","d0a9":"d189",
  "d0aa":"d18a","d0ab":"d18b","d0ac":"d18c","d0ad":"d18d","d0ae":"d18e","d0af":"d18f","d1a0":"d1a1","d1a2":"d1a3","d1a4":"d1a5","d1a6":"d1a7",
  "d1a8":"d1a9","d1aa":"d1ab","d1ac":"d1ad","d1ae":"d1af","d1b0":"d1b1","d1b2":"d1b3","d1b4":"d1b5","d1b6":"d1b7","d1b8":"d1b9","d1ba":"d1bb",
  "d1bc":"d1bd","d1be":"d1bf","d280":"d281","d28a":"d28b","d28c":"d28d","d28e":"d28f","d290":"d291","d292":"d293","d294":"d295","d296":"d297",
  "d298":"d299","d29a":"d29b","d29c":"d29d","d29e":"d29f","d2a0":"d2a1","d2a2":"d2a3","d2a4":"d2a5","d2a6":"d2a7","d2a8":"d2a9","d2aa":"d2ab",
  "d2ac":"d2ad","d2ae":"d2af","d2b0":"d2b1","d2b2":"d2b3","d2b4":"d2b5","d2b6":"d2b7","d2b8":"d2b9","d2ba":"d2bb","d2bc":"d2bd","d2be":"d2bf",
  "d380":"d38f","d381":"d382","d383":"d384","d385":"d386","d387":"d388","d389":"d38a","d38b":"d38c","d38d":"d38e","d390":"d391","d392":"d393",
  "d394":"d395","d396":"d397","d398":"d399","d39a":"d39b","d39c":"d39d","d39e":"d39f","d3a0":"d3a1","d3a2":"d3a3","d3a4":"d3a5","d3a6":"d3a7",
  "d3a8":"d3a9","d3aa":"d3ab","d3ac":"d3ad","d3ae":"d3af","d3b0":"d3b1","d3b2":"d3b3","d3b4":"d3b5","d3b6":"d3b7","d3b8":"d3b9","d3ba":"d3bb",
  "d3bc":"d3bd","d3be":"d3bf","d480":"d481","d482":"d483","d484":"d485","d486":"d487","d488":"d489","d48a":"d48b","d48c":"d48d","d48e":"d48f",
  "d490":"d491","d492":"d493","d494":"d495","d496":"d497","d498":"d499","d49a":"d49b","d49c":"d49d","d49e":"d49f","d4a0":"d4a1","d4a2":"d4a3",
  "d4a4":"d4a5","d4a6":"d4a7","d4a8":"d4a9","d4aa":"d4ab","d4ac":"d4ad","d4ae":"d4af","d4b1":"d5a1","d4b2":"d5a2","d4b3":"d5a3","d4b4":"d5a4",
  "d4b5":"d5a5","d4b6":"d5a6","d4b7":"d5a7","d4b8":"d5a8","d4b9":"d5a9","d4ba":"d5aa","d4bb":"d5ab","d4bc":"d5ac","d4bd":"d5ad","d4be":"d5ae",
  "d4bf":"d5af","d580":"d5b0","d581":"d5b1","d582":"d5b2","d583":"d5b3","d584":"d5b4","d585":"d5b5","d586":"d5b6","d587":"d5b7","d588":"d5b8",
  "d589":"d5b9","d58a":"d5ba","d58b":"d5bb","d58c":"d5bc","d58d":"d5bd","d58e":"d5be","d58f":"d5bf","d590":"d680","d591":"d681","d592":"d682",
  "d593":"d683","d594":"d684","d595":"d685","d596":"d686","e182a0":"e2b480","e182a1":"e2b481","e182a2":"e2b482","e182a3":"e2b483","e182a4":"e2b484",
  "e182a5":"e2b485","e182a6":"e2b486","e182a7":"e2b487","e182a8":"e2b488","e182a9":"e2b489","e182aa":"e2b48a","e182ab":"e2b48b","e182ac":"e2b48c",
  "e182ad":"e2b48d","e182ae":"e2b48e","e182af":"e2b48f","e182b0":"e2b490","e182b1":"e2b491","e182b2":"e2b492","e182b3":"e2b493","e182b4":"e2b494",
  "e182b5":"e2b495","e182b6":"e2b496","e182b7":"e2b497","e182b8":"e2b498","e182b9":"e2b499","e182ba":"e2b49a","e182bb":"e2b49b","e182bc":"e2b49c",
  "e182bd":"e2b49d","e182be":"e2b49e","e182bf":"e2b49f","e18380":"e2b4a0","e18381":"e2b4a1","e18382":"e2b4a2","e18383":"e2b4a3","e18384":"e2b4a4",
  "e18385":"e2b4a5","e18387":"e2b4a7","e1838d":"e2b4ad","e18ea0":"eaadb0","e18ea1":"eaadb1","e18ea2":"eaadb2","e18ea3":"eaadb3","e18ea4":"eaadb4",
  "e18ea5":"eaadb5","e18ea6":"eaadb6","e18ea7":"eaadb7","e18ea8":"eaadb8","e18ea9":"eaadb9","e18eaa":"eaadba","e18eab":"eaadbb","e18eac":"eaadbc",
  "e18ead":"eaadbd","e18eae":"eaadbe","e18eaf":"eaadbf","e18eb0":"eaae80","e18eb1":"eaae81","e18eb2":"eaae82","e18eb3":"eaae83","e18eb4":"eaae84",
  "e18eb5":"eaae85","e18eb6":"eaae86","e18eb7":"eaae87","e18eb8":"eaae88","e18eb9":"eaae89","e18eba":"eaae8a","e18ebb":"eaae8b","e18ebc":"eaae8c",
  "e18ebd":"eaae8d","e18ebe":"eaae8e","e18ebf":"eaae8f","e18f80":"eaae90","e18f81":"eaae91","e18f82":"eaae92","e18f83":"eaae93","e18f84":"eaae94",
  "e18f85":"eaae95","e18f86":"eaae96","e18f87":"eaae97","e18f88":"eaae98","e18f89":"eaae99","e18f8a":"eaae9a","e18f8b":"eaae9b","e18f8c":"eaae9c",
  "e18f8d":"eaae9d","e18f8e":"eaae9e","e18f8f":"eaae9f","e18f90":"eaaea0","e18f91":"eaaea1","e18f92":"eaaea2","e18f93":"eaaea3","e18f94":"eaaea4",
  "e18f95":"eaaea5","e18f96":"eaaea6","e18f97":"eaaea7","e18f98":"eaaea8","e18f99":"eaaea9","e18f9a":"eaaeaa","e18f9b":"eaaeab","e18f9c":"eaaeac",
  "e18f9d":"eaaead","e18f9e":"eaaeae","e18f9f":"eaaeaf","e18fa0":"eaaeb0","e18fa1":"eaaeb1","e18fa2":"eaaeb2","e18fa3":"eaaeb3","e18fa4":"eaaeb4",
  "e18fa5":"eaaeb5","e18fa6":"eaaeb6","e18fa7":"eaaeb7","e18fa8":"eaaeb8","e18fa9":"eaaeb9","e18faa":"eaaeba","e18fab":"eaaebb","e18fac":"eaaebc",
  "e18fad":"eaaebd","e18fae":"eaaebe","e18faf":"eaaebf","e18fb0":"e18fb8","e18fb1":"e18fb9","e18fb2":"e18fba","e18fb3":"e18fbb","e18fb4":"e18fbc",
  "e18fb5":"e18fbd","e1b280":"d0b2","e1b281":"d0b4","e1b282":"d0be","e1b283":"d181","e1b284":"d182","e1b285":"d182","e1b286":"d18a","e1b287":"d1a3",
  "e1b288":"ea998b","e1b289":"e1b28a","e1b290":"e18390","e1b291":"e18391","e1b292":"e18392","e1b293":"e18393","e1b294":"e18394","e1b295":"e18395",
  "e1b296":"e18396","e1b297":"e18397","e1b298":"e18398","e1b299":"e18399","e1b29a":"e1839a","e1b29b":"e1839b","e1b29c":"e1839c","e1b29d":"e1839d",
  "e1b29e":"e1839e","e1b29f":"e1839f","e1b2a0":"e183a0","e1b2a1":"e183a1","e1b2a2":"e183a2","e1b2a3":"e183a3","e1b2a4":"e183a4","e1b2a5":"e183a5",
  "e1b2a6":"e183a6","e1b2a7":"e183a7","e1b2a8":"e183a8","e1b2a9":"e183a9","e1b2aa":"e183aa","e1b2ab":"e183ab","e1b2ac":"e183ac","e1b2ad":"e183ad",
  "e1b2ae":"e183ae","e1b2af":"e183af","e1b2b0":"e183b0","e1b2b1":"e183b1","e1b2b2":"e183b2","e1b2b3":"e183b3","e1b2b4":"e183b4","e1b2b5":"e183b5",
  "e1b2b6":"e183b6","e1b2b7":"e183b7","e1b2b8":"e183b8","e1b2b9":"e183b9","e1b2ba":"e183ba","e1b2bd":"e183bd","e1b2be":"e183be","e1b2bf":"e183bf",
  "e1b880":"e1b881","e1b882":"e1b883","e1b884":"e1b885","e1b886":"e1b887","e1b888":"e1b889","e1b88a":"e1b88b","e1b88c":"e1b88d","e1b88e":"e1b88f",
  "e1b890":"e1b891","e1b892":"e1b893","e1b894":"e1b895","e1b896":"e1b897","e1b898":"e1b899","e1b89a":"e1b89b","e1b89c":"e1b89d","e1b89e":"e1b89f",
  "e1b8a0":"e1b8a1","e1b8a2":"e1b8a3","e1b8a4":"e1b8a5","e1b8a6":"e1b8a7","e1b8a8":"e1b8a9","e1b8aa":"e1b8ab","e1b8ac":"e1b8ad","e1b8ae":"e1b8af",
  "e1b8b0":"e1b8b1","e1b8b2":"e1b8b3","e1b8b4":"e1b8b5","e1b8b6":"e1b8b7","e1b8b8":"e1b8b9","e1b8ba":"e1b8bb","e1b8bc":"e1b8bd","e1b8be":"e1b8bf",
  "e1b980":"e1b981","e1b982":"e1b983","e1b984":"e1b985","e1b986":"e1b987","e1b988":"e1b989","e1b98a":"e1b98b","e1b98c":"e1b98d","e1b98e":"e1b98f",
  "e1b990":"e1b991","e1b992":"e1b993","e1b994":"e1b995","e1b996":"e1b997","e1b998":"e1b999","e1b99a":"e1b99b","e1b99c":"e1b99d","e1b99e":"e1b99f",
  "e1b9a0":"e1b9a1","e1b9a2":"e1b9a3","e1b9a4":"e1b9a5","e1b9a6":"e1b9a7","e1b9a8":"e1b9a9","e1b9aa":"e1b9ab","e1b9ac":"e1b9ad","e1b9ae":"e1b9af",
  "e1b9b0":"e1b9b1","e1b9b2":"e1b9b3","e1b9b4":"e1b9b5","e1b9b6":"e1b9b7","e1b9b8":"e1b9b9","e1b9ba":"e1b9bb","e1b9bc":"e1b9bd","e1b9be":"e1b9bf",
  "e1ba80":"e1ba81","e1ba82":"e1ba83","e1ba84":"e1ba85","e1ba86":"e1ba87","e1ba88":"e1ba89","e1ba8a":"e1ba8b","e1ba8c":"e1ba8d","e1ba8e":"e1ba8f",
  "e1ba90":"e1ba91","e1ba92":"e1ba93","e1ba94":"e1ba95","e1ba9e":"7373","e1baa0":"e1baa1","e1baa2":"e1baa3","e1baa4":"e1baa5","e1baa6":"e1baa7",
  "e1baa8":"e1baa9","e1baaa":"e1baab","e1baac":"e1baad","e1baae":"e1baaf","e1bab0":"e1bab1","e1bab2":"e1bab3","e1bab4":"e1bab5","e1bab6":"e1bab7",
  "e1bab8":"e1bab9","e1baba":"e1babb","e1babc":"e1babd","e1babe":"e1babf","e1bb80":"e1bb81","e1bb82":"e1bb83","e1bb84":"e1bb85","e1bb86":"e1bb87",
  "e1bb88":"e1bb89","e1bb8a":"e1bb8b","e1bb8c":"e1bb8d","e1bb8e":"e1bb8f","e1bb90":"e1bb91","e1bb92":"e1bb93","e1bb94":"e1bb95","e1bb96":"e1bb97",
  "e1bb98":"e1bb99","e1bb9a":"e1bb9b","e1bb9c":"e1bb9d","e1bb9e":"e1bb9f","e1bba0":"e1bba1","e1bba2":"e1bba3","e1bba4":"e1bba5","e1bba6":"e1bba7",
  "e1bba8":"e1bba9","e1bbaa":"e1bbab","e1bbac":"e1bbad","e1bbae":"e1bbaf","e1bbb0":"e1bbb1","e1bbb2":"e1bbb3","e1bbb4":"e1bbb5","e1bbb6":"e1bbb7",
  "e1bbb8":"e1bbb9","e1bbba":"e1bbbb","e1bbbc":"e1bbbd","e1bbbe":"e1bbbf","e1bc88":"e1bc80","e1bc89":"e1bc81","e1bc8a":"e1bc82","e1bc8b":"e1bc83",
  "e1bc8c":"e1bc84","e1bc8d":"e1bc85","e1bc8e":"e1bc86","e1bc8f":"e1bc87","e1bc98":"e1bc90","e1bc99":"e1bc91","e1bc9a":"e1bc92","e1bc9b":"e1bc93",
  "e1bc9c":"e1bc94","e1bc9d":"e1bc95","e1bca8":"e1bca0","e1bca9":"e1bca1","e1bcaa":"e1bca2","e1bcab":"e1bca3","e1bcac":"e1bca4","e1bcad":"e1bca5",
  "e1bcae":"e1bca6","e1bcaf":"e1bca7","e1bcb8":"e1bcb0","e1bcb9":"e1bcb1","e1bcba":"e1bcb2","e1bcbb":"e1bcb3","e1bcbc":"e1bcb4","e1bcbd":"e1bcb5",
  "e1bcbe":"e1bcb6","e1bcbf":"e1bcb7","e1bd88":"e1bd80","e1bd89":"e1bd81","e1bd8a":"e1bd82","e1bd8b":"e1bd83","e1bd8c":"e1bd84","e1bd8d":"e1bd85",
  "e1bd99":"e1bd91","e1bd9b":"e1bd93","e1bd9d":"e1bd95","e1bd9f":"e1bd97","e1bda8":"e1bda0","e1bda9":"e1bda1","e1bdaa":"e1bda2","e1bdab":"e1bda3",
  "e1bdac":"e1bda4","e1bdad":"e1bda5","e1bdae":"e1bda6","e1bdaf":"e1bda7","e1be80":"e1bc80ceb9","e1be81":"e1bc81ceb9","e1be82":"e1bc82ceb9",
  "e1be83":"e1bc83ceb9","e1be84":"e1bc84ceb9","e1be85":"e1bc85ceb9","e1be86":"e1bc86ceb9","e1be87":"e1bc87ceb9","e1be88":"e1bc80ceb9",
  "e1be89":"e1bc81ceb9","e1be8a":"e1bc82ceb9","e1be8b":"e1bc83ceb9","e1be8c":"e1bc84ceb9","e1be8d":"e1bc85ceb9","e1be8e":"e1bc86ceb9",
  "e1be8f":"e1bc87ceb9","e1be90":"e1bca0ceb9","e1be91":"e1bca1ceb9","e1be92":"e1bca2ceb9","e1be93":"e1bca3ceb9","e1be94":"e1bca4ceb9",
  "e1be95":"e1bca5ceb9","e1be96":"e1bca6ceb9","e1be97":"e1bca7ceb9","e1be98":"e1bca0ceb9","e1be99":"e1bca1ceb9","e1be9a":"e1bca2ceb9",
  "e1be9b":"e1bca3ceb9","e1be9c":"e1bca4ceb9","e1be9d":"e1bca5ceb9","e1be9e":"e1bca6ceb9","e1be9f":"e1bca7ceb9","e1bea0":"e1bda0ceb9",
  "e1bea1":"e1bda1ceb9","e1bea2":"e1bda2ceb9","e1bea3":"e1bda3ceb9","e1bea4":"e1bda4ceb9","e1bea5":"e1bda5ceb9","e1bea6":"e1bda6ceb9",
  "e1bea7":"e1bda7ceb9","e1bea8":"e1bda0ceb9","e1bea9":"e1bda1ceb9","e1beaa":"e1bda2ceb9","e1beab":"e1bda3ceb9","e1beac":"e1bda4ceb9",
  "e1bead":"e1bda5ceb9","e1beae":"e1bda6ceb9","e1beaf":"e1bda7ceb9","e1beb2":"e1bdb0ceb9","e1beb3":"ceb1ceb9","e1beb4":"ceacceb9","e1beb7":"e1beb6ceb9",
  "e1beb8":"e1beb0","e1beb9":"e1beb1","e1beba":"e1bdb0","e1bebc":"ceb1ceb9","e1bf82":"e1bdb4ceb9","e1bf83":"ceb7ceb9","e1bf84":"ceaeceb9",
  "e1bf87":"e1bf86ceb9","e1bf88":"e1bdb2","e1bf8a":"e1bdb4","e1bf8c":"ceb7ceb9","e1bf98":"e1bf90","e1bf99":"e1bf91","e1bf9a":"e1bdb6","e1bfa8":"e1bfa0",
  "e1bfa9":"e1bfa1","e1bfaa":"e1bdba","e1bfac":"e1bfa5","e1bfb2":"e1bdbcceb9","e1bfb3":"cf89ceb9","e1bfb4":"cf8eceb9","e1bfb7":"e1bfb6ceb9",
  "e1bfb8":"e1bdb8","e1bfba":"e1bdbc","e1bfbc":"cf89ceb9","e284b2":"e2858e","e28683":"e28684","e2b080":"e2b0b0","e2b081":"e2b0b1","e2b082":"e2b0b2",
  "e2b083":"e2b0b3","e2b084":"e2b0b4","e2b085":"e2b0b5","e2b086":"e2b0b6","e2b087":"e2b0b7","e2b088":"e2b0b8","e2b089":"e2b0b9","e2b08a":"e2b0ba",
  "e2b08b":"e2b0bb","e2b08c":"e2b0bc","e2b08d":"e2b0bd","e2b08e":"e2b0be","e2b08f":"e2b0bf","e2b090":"e2b180","e2b091":"e2b181","e2b092":"e2b182",
  "e2b093":"e2b183","e2b094":"e2b184","e2b095":"e2b185","e2b096":"e2b186","e2b097":"e2b187","e2b098":"e2b188","e2b099":"e2b189","e2b09a":"e2b18a",
  "e2b09b":"e2b18b","e2b09c":"e2b18c","e2b09d":"e2b18d","e2b09e":"e2b18e","e2b09f":"e2b18f","e2b0a0":"e2b190","e2b0a1":"e2b191","e2b0a2":"e2b192",
  "e2b0a3":"e2b193","e2b0a4":"e2b194","e2b0a5":"e2b195","e2b0a6":"e2b196","e2b0a7":"e2b197","e2b0a8":"e2b198","e2b0a9":"e2b199","e2b0aa":"e2b19a",
  "e2b0ab":"e2b19b","e2b0ac":"e2b19c","e2b0ad":"e2b19d","e2b0ae":"e2b19e","e2b0af":"e2b19f","e2b1a0":"e2b1a1","e2b1a2":"c9ab","e2b1a3":"e1b5bd",
  "e2b1a4":"c9bd","e2b1a7":"e2b1a8","e2b1a9":"e2b1aa","e2b1ab":"e2b1ac","e2b1ad":"c991","e2b1ae":"c9b1","e2b1af":"c990","e2b1b0":"c992",
  "e2b1b2":"e2b1b3","e2b1b5":"e2b1b6","e2b1be":"c8bf","e2b1bf":"c980","e2b280":"e2b281","e2b282":"e2b283","e2b284":"e2b285","e2b286":"e2b287",
  "e2b288":"e2b289","e2b28a":"e2b28b","e2b28c":"e2b28d","e2b28e":"e2b28f","e2b290":"e2b291","e2b292":"e2b293","e2b294":"e2b295","e2b296":"e2b297",
  "e2b298":"e2b299","e2b29a":"e2b29b","e2b29c":"e2b29d","e2b29e":"e2b29f","e2b2a0":"e2b2a1","e2b2a2":"e2b2a3","e2b2a4":"e2b2a5","e2b2a6":"e2b2a7",
  "e2b2a8":"e2b2a9","e2b2aa":"e2b2ab","e2b2ac":"e2b2ad","e2b2ae":"e2b2af","e2b2b0":"e2b2b1","e2b2b2":"e2b2b3","e2b2b4":"e2b2b5","e2b2b6":"e2b2b7",
  "e2b2b8":"e2b2b9","e2b2ba":"e2b2bb","e2b2bc":"e2b2bd","e2b2be":"e2b2bf","e2b380":"e2b381","e2b382":"e2b383","e2b384":"e2b385","e2b386":"e2b387",
  "e2b388":"e2b389","e2b38a":"e2b38b","e2b38c":"e2b38d","e2b38e":"e2b38f","e2b390":"e2b391","e2b392":"e2b393","e2b394":"e2b395","e2b396":"e2b397",
  "e2b398":"e2b399","e2b39a":"e2b39b","e2b39c":"e2b39d","e2b39e":"e2b39f","e2b3a0":"e2b3a1","e2b3a2":"e2b3a3","e2b3ab":"e2b3ac","e2b3ad":"e2b3ae",
  "e2b3b2":"e2b3b3","ea9980":"ea9981","ea9982":"ea9983","ea9984":"ea9985","ea9986":"ea9987","ea9988":"ea9989","ea998a":"ea998b","ea998c":"ea998d",
  "ea998e":"ea998f","ea9990":"ea9991","ea9992":"ea9993","ea9994":"ea9995","ea9996":"ea9997","ea9998":"ea9999","ea999a":"ea999b","ea999c":"ea999d",
  "ea999e":"ea999f","ea99a0":"ea99a1","ea99a2":"ea99a3","ea99a4":"ea99a5","ea99a6":"ea99a7","ea99a8":"ea99a9","ea99aa":"ea99ab","ea99ac":"ea99ad",
  "ea9a80":"ea9a81","ea9a82":"ea9a83","ea9a84":"ea9a85","ea9a86":"ea9a87","ea9a88":"ea9a89","ea9a8a":"ea9a8b","ea9a8c":"ea9a8d","ea9a8e":"ea9a8f",
  "ea9a90":"ea9a91","ea9a92":"ea9a93","ea9a94":"ea9a95","ea9a96":"ea9a97","ea9a98":"ea9a99","ea9a9a":"ea9a9b","ea9ca2":"ea9ca3","ea9ca4":"ea9ca5",
  "ea9ca6":"ea9ca7","ea9ca8":"ea9ca9","ea9caa":"ea9cab","ea9cac":"ea9cad","ea9cae":"ea9caf","ea9cb2":"ea9cb3","ea9cb4":"ea9cb5","ea9cb6":"ea9cb7",
  "ea9cb8":"ea9cb9","ea9cba":"ea9cbb","ea9cbc":"ea9cbd","ea9cbe":"ea9cbf","ea9d80":"ea9d81","ea9d82":"ea9d83","ea9d84":"ea9d85","ea9d86":"ea9d87",
  "ea9d88":"ea9d89","ea9d8a":"ea9d8b","ea9d8c":"ea9d8d","ea9d8e":"ea9d8f","ea9d90":"ea9d91","ea9d92":"ea9d93","ea9d94":"ea9d95","ea9d96":"ea9d97",
  "ea9d98":"ea9d99","ea9d9a":"ea9d9b","ea9d9c":"ea9d9d","ea9d9e":"ea9d9f","ea9da0":"ea9da1","ea9da2":"ea9da3","ea9da4":"ea9da5","ea9da6":"ea9da7",
  "ea9da8":"ea9da9","ea9daa":"ea9dab","ea9dac":"ea9dad","ea9dae":"ea9daf","ea9db9":"ea9dba","ea9dbb":"ea9dbc","ea9dbd":"e1b5b9","ea9dbe":"ea9dbf",
  "ea9e80":"ea9e81","ea9e82":"ea9e83","ea9e84":"ea9e85","ea9e86":"ea9e87","ea9e8b":"ea9e8c","ea9e8d":"c9a5","ea9e90":"ea9e91","ea9e92":"ea9e93",
  "ea9e96":"ea9e97","ea9e98":"ea9e99","ea9e9a":"ea9e9b","ea9e9c":"ea9e9d","ea9e9e":"ea9e9f","ea9ea0":"ea9ea1","ea9ea2":"ea9ea3","ea9ea4":"ea9ea5",
  "ea9ea6":"ea9ea7","ea9ea8":"ea9ea9","ea9eaa":"c9a6","ea9eab":"c99c","ea9eac":"c9a1","ea9ead":"c9ac","ea9eae":"c9aa","ea9eb0":"ca9e","ea9eb1":"ca87",
  "ea9eb2":"ca9d","ea9eb3":"eaad93","ea9eb4":"ea9eb5","ea9eb6":"ea9eb7","ea9eb8":"ea9eb9","ea9eba":"ea9ebb","ea9ebc":"ea9ebd","ea9ebe":"ea9ebf",
  "ea9f80":"ea9f81","ea9f82":"ea9f83","ea9f84":"ea9e94","ea9f85":"ca82","ea9f86":"e1b68e","ea9f87":"ea9f88","ea9f89":"ea9f8a","ea9f8b":"c9a4",
  "ea9f8c":"ea9f8d","ea9f8e":"ea9f8f","ea9f90":"ea9f91","ea9f92":"ea9f93","ea9f94":"ea9f95","ea9f96":"ea9f97","ea9f98":"ea9f99","ea9f9a":"ea9f9b",
  "ea9f9c":"c69b","ea9fb5":"ea9fb6","f0909080":"f09090a8","f0909081":"f09090a9","f0909082":"f09090aa","f0909083":"f09090ab","f0909084":"f09090ac",
  "f0909085":"f09090ad","f0909086":"f09090ae","f0909087":"f09090af","f0909088":"f09090b0","f0909089":"f09090b1","f090908a":"f09090b2",
  "f090908b":"f09090b3","f090908c":"f09090b4","f090908d":"f09090b5","f090908e":"f09090b6","f090908f":"f09090b7","f0909090":"f09090b8",
  "f0909091":"f09090b9","f0909092":"f09090ba","f0909093":"f09090bb","f0909094":"f09090bc","f0909095":"f09090bd","f0909096":"f09090be",
  "f0909097":"f09090bf","f0909098":"f0909180","f0909099":"f0909181","f090909a":"f0909182","f090909b":"f0909183","f090909c":"f0909184",
  "f090909d":"f0909185","f090909e":"f0909186","f090909f":"f0909187","f09090a0":"f0909188","f09090a1":"f0909189","f09090a2":"f090918a",
  "f09090a3":"f090918b","f09090a4":"f090918c","f09090a5":"f090918d","f09090a6":"f090918e","f09090a7":"f090918f","f09092b0":"f0909398",
  "f09092b1":"f0909399","f09092b2":"f090939a","f09092b3":"f090939b","f09092b4":"f090939c","f09092b5":"f090939d","f09092b6":"f090939e",
  "f09092b7":"f090939f","f09092b8":"f09093a0","f09092b9":"f09093a1","f09092ba":"f09093a2","f09092bb":"f09093a3","f09092bc":"f09093a4",
  "f09092bd":"f09093a5","f09092be":"f09093a6","f09092bf":"f09093a7","f0909380":"f09093a8","f0909381":"f09093a9","f0909382":"f09093aa",
  "f0909383":"f09093ab","f0909384":"f09093ac","f0909385":"f09093ad","f0909386":"f09093ae","f0909387":"f09093af","f0909388":"f09093b0",
  "f0909389":"f09093b1","f090938a":"f09093b2","f090938b":"f09093b3","f090938c":"f09093b4","f090938d":"f09093b5","f090938e":"f09093b6",
  "f090938f":"f09093b7","f0909390":"f09093b8","f0909391":"f09093b9","f0909392":"f09093ba","f0909393":"f09093bb","f09095b0":"f0909697",
  "f09095b1":"f0909698","f09095b2":"f0909699","f09095b3":"f090969a","f09095b4":"f090969b","f09095b5":"f090969c","f09095b6":"f090969d",
  "f09095b7":"f090969e","f09095b8":"f090969f","f09095b9":"f09096a0","f09095ba":"f09096a1","f09095bc":"f09096a3","f09095bd":"f09096a4",
  "f09095be":"f09096a5","f09095bf":"f09096a6","f0909680":"f09096a7","f0909681":"f09096a8","f0909682":"f09096a9","f0909683":"f09096aa",
  "f0909684":"f09096ab","f0909685":"f09096ac","f0909686":"f09096ad","f0909687":"f09096ae","f0909688":"f09096af","f0909689":"f09096b0",
  "f090968a":"f09096b1","f090968c":"f09096b3","f090968d":"f09096b4","f090968e":"f09096b5","f090968f":"f09096b6","f0909690":"f09096b7",
  "f0909691":"f09096b8","f0909692":"f09096b9","f0909694":"f09096bb","f0909695":"f09096bc","f090b280":"f090b380","f090b281":"f090b381",
  "f090b282":"f090b382","f090b283":"f090b383","f090b284":"f090b384","f090b285":"f090b385","f090b286":"f090b386","f090b287":"f090b387",
  "f090b288":"f090b388","f090b289":"f090b389","f090b28a":"f090b38a","f090b28b":"f090b38b","f090b28c":"f090b38c","f090b28d":"f090b38d",
  "f090b28e":"f090b38e","f090b28f":"f090b38f","f090b290":"f090b390","f090b291":"f090b391","f090b292":"f090b392","f090b293":"f090b393",
  "f090b294":"f090b394","f090b295":"f090b395","f090b296":"f090b396","f090b297":"f090b397","f090b298":"f090b398","f090b299":"f090b399",
  "f090b29a":"f090b39a","f090b29b":"f090b39b","f090b29c":"f090b39c","f090b29d":"f090b39d","f090b29e":"f090b39e","f090b29f":"f090b39f",
  "f090b2a0":"f090b3a0","f090b2a1":"f090b3a1","f090b2a2":"f090b3a2","f090b2a3":"f090b3a3","f090b2a4":"f090b3a4","f090b2a5":"f090b3a5",
  "f090b2a6":"f090b3a6","f090b2a7":"f090b3a7","f090b2a8":"f090b3a8","f090b2a9":"f090b3a9","f090b2aa":"f090b3aa","f090b2ab":"f090b3ab",
  "f090b2ac":"f090b3ac","f090b2ad":"f090b3ad","f090b2ae":"f090b3ae","f090b2af":"f090b3af","f090b2b0":"f090b3b0","f090b2b1":"f090b3b1",
  "f090b2b2":"f090b3b2","f090b590":"f090b5b0","f090b591":"f090b5b1","f090b592":"f090b5b2","f090b593":"f090b5b3","f090b594":"f090b5b4",
  "f090b595":"f090b5b5","f090b596":"f090b5b6","f090b597":"f090b5b7","f090b598":"f090b5b8","f090b599":"f090b5b9","f090b59a":"f090b5ba",
  "f090b59b":"f090b5bb","f090b59c":"f090b5bc","f090b59d":"f090b5bd","f090b59e":"f090b5be","f090b59f":"f090b5bf","f090b5a0":"f090b680",
  "f090b5a1":"f090b681","f090b5a2":"f090b682","f090b5a3":"f090b683","f090b5a4":"f090b684","f090b5a5":"f090b685","f091a2a0":"f091a380",
  "f091a2a1":"f091a381","f091a2a2":"f091a382","f091a2a3":"f091a383","f091a2a4":"f091a384","f091a2a5":"f091a385","f091a2a6":"f091a386",
  "f091a2a7":"f091a387","f091a2a8":"f091a388","f091a2a9":"f091a389","f091a2aa":"f091a38a","f091a2ab":"f091a38b","f091a2ac":"f091a38c",
  "f091a2ad":"f091a38d","f091a2ae":"f091a38e","f091a2af":"f091a38f","f091a2b0":"f091a390","f091a2b1":"f091a391","f091a2b2":"f091a392",
  "f091a2b3":"f091a393","f091a2b4":"f091a394","f091a2b5":"f091a395","f091a2b6":"f091a396","f091a2b7":"f091a397","f091a2b8":"f091a398",
  "f091a2b9":"f091a399","f091a2ba":"f091a39a","f091a2bb":"f091a39b","f091a2bc":"f091a39c","f091a2bd":"f091a39d","f091a2be":"f091a39e",
  "f091a2bf":"f091a39f","f096b980":"f096b9a0","f096b981":"f096b9a1","f096b982":"f096b9a2","f096b983":"f096b9a3","f096b984":"f096b9a4",
  "f096b985":"f096b9a5","f096b986":"f096b9a6","f096b987":"f096b9a7","f096b988":"f096b9a8","f096b989":"f096b9a9","f096b98a":"f096b9aa",
  "f096b98b":"f096b9ab","f096b98c":"f096b9ac","f096b98d":"f096b9ad","f096b98e":"f096b9ae","f096b98f":"f096b9af","f096b990":"f096b9b0",
  "f096b991":"f096b9b1","f096b992":"f096b9b2","f096b993":"f096b9b3","f096b994":"f096b9b4","f096b995":"f096b9b5","f096b996":"f096b9b6",
  "f096b997":"f096b9b7","f096b998":"f096b9b8","f096b999":"f096b9b9","f096b99a":"f096b9ba","f096b99b":"f096b9bb","f096b99c":"f096b9bc",
  "f096b99d":"f096b9bd","f096b99e":"f096b9be","f096b99f":"f096b9bf","f096baa0":"f096babb","f096baa1":"f096babc","f096baa2":"f096babd",
  "f096baa3":"f096babe","f096baa4":"f096babf","f096baa5":"f096bb80","f096baa6":"f096bb81","f096baa7":"f096bb82","f096baa8":"f096bb83",
  "f096baa9":"f096bb84","f096baaa":"f096bb85","f096baab":"f096bb86","f096baac":"f096bb87","f096baad":"f096bb88","f096baae":"f096bb89",
  "f096baaf":"f096bb8a","f096bab0":"f096bb8b","f096bab1":"f096bb8c","f096bab2":"f096bb8d","f096bab3":"f096bb8e","f096bab4":"f096bb8f",
  "f096bab5":"f096bb90","f096bab6":"f096bb91","f096bab7":"f096bb92","f096bab8":"f096bb93","f09ea480":"f09ea4a2","f09ea481":"f09ea4a3",
  "f09ea482":"f09ea4a4","f09ea483":"f09ea4a5","f09ea484":"f09ea4a6","f09ea485":"f09ea4a7","f09ea486":"f09ea4a8","f09ea487":"f09ea4a9",
  "f09ea488":"f09ea4aa","f09ea489":"f09ea4ab","f09ea48a":"f09ea4ac","f09ea48b":"f09ea4ad","f09ea48c":"f09ea4ae","f09ea48d":"f09ea4af",
  "f09ea48e":"f09ea4b0","f09ea48f":"f09ea4b1","f09ea490":"f09ea4b2","f09ea491":"f09ea4b3","f09ea492":"f09ea4b4","f09ea493":"f09ea4b5",
  "f09ea494":"f09ea4b6","f09ea495":"f09ea4b7","f09ea496":"f09ea4b8","f09ea497":"f09ea4b9","f09ea498":"f09ea4ba","f09ea499":"f09ea4bb",
  "f09ea49a":"f09ea4bc","f09ea49b":"f09ea4bd","f09ea49c":"f09ea4be","f09ea49d":"f09ea4bf","f09ea49e":"f09ea580","f09ea49f":"f09ea581",
  "f09ea4a0":"f09ea582","f09ea4a1":"f09ea583"
}'::jsonb $function$;

-- See 0022.
CREATE FUNCTION search_payment_id(steps jsonb, step_notes jsonb)
 RETURNS text
 LANGUAGE sql
 IMMUTABLE
AS $function$
  select coalesce(
    jsonb_path_query_first(steps, '$[*] ? (@.name == "payment").details.paymentId'),
    step_notes #> '{payment,details,paymentId}') #>> '{}'
$function$;

-- See 0017.
CREATE FUNCTION search_rare_grams(folded bytea)
 RETURNS integer[]
 LANGUAGE sql
 STABLE
AS $function$
  with sample as materialized (select grams from order_search order by order_id desc limit 100)
  select coalesce(array_agg(gram), search_grams(folded)) from unnest(search_grams(folded)) as gram
  where (select count(*) from sample where gram = any (grams)) < 20
$function$;

-- See 0017.
CREATE FUNCTION search_row(o orders)
 RETURNS order_search
 LANGUAGE plpgsql
 STABLE
AS $function$
declare
  reference bytea := search_fold(o.reference);
  user_id bytea := search_fold(o.user_id);
  parts bytea := coalesce(reference, '') || '\x00'::bytea || coalesce(user_id, '');
begin
  return row(o.order_id, o.tenant, o.created_at, parts, search_grams(parts), search_id_digest(convert_to(o.order_id, 'UTF8')) || array(
    select search_digest(whole) from (
      select unnest(array[reference, user_id, search_fold(search_payment_id(o.steps, o.step_notes))])
      union all select search_fold(value) from jsonb_each_text(nullif(o.metadata, 'null'))
      union all select search_fold(c.idempotency_key) from claims c where c.resource_id = o.order_id and c.tenant = o.tenant
    ) as wholes (whole) where whole <> ''));
end
$function$;

-- See 0017.
CREATE FUNCTION search_write()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
declare
  s order_search;
begin
  if tg_op = 'DELETE' then
    delete from order_search where order_id = old.order_id;
    return null;
  end if;
  s := search_row(new);
  insert into order_search values (s.*) on conflict (order_id) do update
  set (tenant, created_at, parts, grams, wholes) = (s.tenant, s.created_at, s.parts, s.grams, s.wholes);
  return null;
end
$function$;

-- See 0019.
CREATE FUNCTION webhook_add_event(event_tenant text, event_type text, event_order_id text, source text, event_snapshot jsonb, event_body text)
 RETURNS void
 LANGUAGE plpgsql
AS $function$
declare
  new_event_id text := webhook_id('evt_', source);
  endpoint_ids text[];
begin
  select array_agg(endpoint_id) into endpoint_ids from webhook_endpoints
  where tenant = event_tenant and status <> 'deleted' and event_type = any (events);
  if endpoint_ids is null then return; end if;

  insert into webhook_events (event_id, tenant, type, order_id, snapshot, body)
  values (new_event_id, event_tenant, event_type, event_order_id,
    -- An event shows the money of its time.
    event_snapshot || jsonb_build_object('payment', (select to_jsonb(p) from order_payments p where p.order_id = event_order_id)),
    event_body)
  on conflict do nothing;
  if found then
    insert into webhook_deliveries (delivery_id, event_id, endpoint_id, event_type)
    select webhook_id('del_', new_event_id || ':' || id), new_event_id, id, event_type from unnest(endpoint_ids) as id;
  end if;
end
$function$;

-- See 0023.
CREATE FUNCTION webhook_count_attempt()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
begin
  if new.status = 'succeeded' then
    delete from webhook_failures where endpoint_id = new.endpoint_id and event_type = new.event_type;
  else
    insert into webhook_failures as f (endpoint_id, event_type, last_status_code)
    values (new.endpoint_id, new.event_type, new.last_status_code)
    on conflict (endpoint_id, event_type) do update set
      failures = f.failures + 1,
      last_failed_at = now(),
      last_status_code = new.last_status_code,
      last_probed_at = case when new.round_attempts = 1 then now() else f.last_probed_at end;
  end if;
  return null;
end
$function$;

-- See 0010.
CREATE FUNCTION webhook_id(prefix text, source text)
 RETURNS text
 LANGUAGE sql
 STABLE
AS $function$ select prefix || left(encode(sha256(convert_to(source, 'UTF8')), 'hex'), 32) $function$;

-- See 0022.
CREATE FUNCTION webhook_order_event(status text, steps jsonb)
 RETURNS text
 LANGUAGE sql
 IMMUTABLE
AS $function$
  select case
    when status in ('confirmed', 'cancelled', 'needs_attention') then 'order.' || status
    when status = 'processing' and steps @? '$[*] ? (@.name == "payment" && exists(@.waitingSince) && !exists(@.endedAt))'
      then 'order.requires_action'
  end
$function$;

-- See 0010.
CREATE FUNCTION webhook_refund_event(status text, failed_later_at timestamp with time zone)
 RETURNS text
 LANGUAGE sql
 IMMUTABLE
AS $function$
  select case
    when status = 'cancelled' or failed_later_at is not null then 'refund.failed'
    when status = 'confirmed' then 'refund.succeeded'
  end
$function$;

-- See 0014.
CREATE FUNCTION webhook_stuck_steps(steps jsonb)
 RETURNS text
 LANGUAGE sql
 IMMUTABLE
AS $function$ select jsonb_path_query_array(steps, '$[*] ? (@.state == "stuck").name')::text $function$;

-- See 0030.
CREATE FUNCTION webhook_write_event()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
declare
  event_type text;
  source text;
begin
  if tg_table_name = 'orders' then
    event_type := webhook_order_event(new.status, new.steps);
    source := new.order_id || ':' || event_type;
  elsif tg_argv[0] = 'stuck' then
    -- A refund can get stuck once at each step.
    event_type := 'refund.needs_attention';
    source := concat_ws(':', new.refund_id, event_type, webhook_stuck_steps(new.steps));
  else
    event_type := webhook_refund_event(new.status, new.failed_later_at);
    source := new.refund_id || ':' || event_type;
  end if;

  if exists (select from webhook_endpoints where tenant = new.tenant) then
    perform webhook_add_event(new.tenant, event_type, new.order_id, source, to_jsonb(new), null);
  end if;
  return null;
end
$function$;

-- See 0036.
CREATE FUNCTION webhook_write_failure()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
begin
  -- Without a subscriber, the row is not copied.
  if exists (
    select from webhook_endpoints where tenant = new.tenant and status <> 'deleted' and 'order.failed' = any (events)
  ) then
    perform webhook_add_event(new.tenant, 'order.failed', new.order_id, new.order_id || ':order.failed', to_jsonb(new), null);
  end if;
  return null;
end
$function$;
