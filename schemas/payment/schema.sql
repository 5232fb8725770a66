-- The payment database after all migrations: its tables with their indexes and triggers, and then its functions.
-- It is for reading, and nothing runs it. `node scripts/schemas.ts` generates it.
-- Each "See" names the files in migrations/payment whose comments explain what follows.

-- See 0006.
CREATE TABLE charge_changes (
  charge_key text NOT NULL,
  order_id   text NOT NULL,
  "position" bigint NOT NULL,
  CONSTRAINT charge_changes_pkey PRIMARY KEY (charge_key)
);
CREATE INDEX charge_changes_position ON charge_changes ("position");

-- See 0001, 0002, 0007.
CREATE TABLE charges (
  charge_key      text NOT NULL,
  kind            text NOT NULL,
  order_id        text NOT NULL,
  amount_minor    integer,
  currency        text,
  created_at      timestamp with time zone NOT NULL DEFAULT clock_timestamp(),
  amount_minor_64 bigint,
  CONSTRAINT charges_pkey PRIMARY KEY (charge_key),
  CONSTRAINT charges_amount_check CHECK (kind = 'void'::text OR COALESCE(amount_minor_64, amount_minor::bigint, 0::bigint) > 0) NOT VALID,
  CONSTRAINT charges_amount_minor_check CHECK (amount_minor >= 0),
  CONSTRAINT charges_charge_key_check CHECK (char_length(charge_key) >= 1 AND char_length(charge_key) <= 255),
  CONSTRAINT charges_check CHECK ((kind = 'void'::text) = (currency IS NULL)),
  CONSTRAINT charges_check1 CHECK ((kind = 'void'::text) = (amount_minor = 0)),
  CONSTRAINT charges_currency_check CHECK (currency ~ '^[A-Z]{3}$'::text),
  CONSTRAINT charges_kind_check CHECK (kind = ANY (ARRAY['charge'::text, 'refusal'::text, 'void'::text])),
  CONSTRAINT charges_order_id_check CHECK (char_length(order_id) >= 1 AND char_length(order_id) <= 64)
);
CREATE INDEX charges_created_at ON charges (created_at);
CREATE INDEX charges_order_id ON charges (order_id);
CREATE TRIGGER note_end_of_wait AFTER INSERT ON charges FOR EACH ROW
  EXECUTE FUNCTION note_end_of_wait();

-- See 0003, 0007.
CREATE TABLE deferred_charges (
  charge_key     text NOT NULL,
  order_id       text NOT NULL,
  amount_minor   bigint NOT NULL,
  currency       text NOT NULL,
  capture        text NOT NULL,
  approval_token text,
  return_url     text,
  authorized_at  timestamp with time zone,
  created_at     timestamp with time zone NOT NULL DEFAULT clock_timestamp(),
  CONSTRAINT deferred_charges_pkey PRIMARY KEY (charge_key),
  CONSTRAINT deferred_charges_amount_minor_check CHECK (amount_minor > 0),
  CONSTRAINT deferred_charges_approval_token_key UNIQUE (approval_token),
  CONSTRAINT deferred_charges_capture_check CHECK (capture = ANY (ARRAY['automatic'::text, 'manual'::text]))
);
CREATE INDEX deferred_charges_order_id ON deferred_charges (order_id);
CREATE TRIGGER note_approved_hold AFTER UPDATE OF authorized_at ON deferred_charges FOR EACH ROW
  WHEN (old.created_at < now())
  EXECUTE FUNCTION note_change_of_row();

-- See 0006.
CREATE TABLE disputes (
  charge_key   text NOT NULL,
  status       text NOT NULL,
  amount_minor bigint NOT NULL,
  reason       text NOT NULL,
  CONSTRAINT disputes_pkey PRIMARY KEY (charge_key),
  CONSTRAINT disputes_amount_minor_check CHECK (amount_minor > 0),
  CONSTRAINT disputes_charge_key_fkey FOREIGN KEY (charge_key) REFERENCES charges(charge_key)
);
CREATE TRIGGER note_change AFTER INSERT OR UPDATE ON disputes FOR EACH ROW
  EXECUTE FUNCTION note_change_of_row();

-- See 0001.
CREATE TABLE idempotency_keys (
  key        text NOT NULL,
  request    jsonb NOT NULL,
  created_at timestamp with time zone NOT NULL DEFAULT clock_timestamp(),
  CONSTRAINT idempotency_keys_pkey PRIMARY KEY (key),
  CONSTRAINT idempotency_keys_key_check CHECK (char_length(key) >= 1 AND char_length(key) <= 255)
);

-- See 0003, 0006.
CREATE TABLE partial_refunds (
  refund_key     text NOT NULL,
  charge_key     text NOT NULL,
  order_id       text NOT NULL,
  amount_minor   bigint NOT NULL,
  failure_code   text,
  created_at     timestamp with time zone NOT NULL DEFAULT clock_timestamp(),
  is_outside     boolean NOT NULL DEFAULT false,
  pending_reason text,
  failed_at      timestamp with time zone,
  CONSTRAINT partial_refunds_pkey PRIMARY KEY (refund_key),
  CONSTRAINT partial_refunds_amount_minor_check CHECK (amount_minor > 0)
);
CREATE INDEX partial_refunds_charge_key ON partial_refunds (charge_key);
CREATE INDEX partial_refunds_order_id ON partial_refunds (order_id);
CREATE TRIGGER note_change AFTER INSERT OR UPDATE ON partial_refunds FOR EACH ROW
  EXECUTE FUNCTION note_change_of_row();

-- See 0005.
CREATE TABLE provider_changes (
  charge_key text NOT NULL,
  order_id   text NOT NULL,
  "position" bigint,
  CONSTRAINT provider_changes_pkey PRIMARY KEY (charge_key),
  CONSTRAINT provider_changes_position_key UNIQUE ("position")
);

-- See 0004.
CREATE TABLE provider_checkpoint (
  is_only_row  boolean NOT NULL DEFAULT true,
  listed_until timestamp with time zone NOT NULL,
  CONSTRAINT provider_checkpoint_pkey PRIMARY KEY (is_only_row),
  CONSTRAINT provider_checkpoint_is_only_row_check CHECK (is_only_row)
);

-- See 0004, 0005, 0007, 0012.
CREATE TABLE provider_payments (
  charge_key       text NOT NULL,
  order_id         text NOT NULL,
  request_digest   text,
  amount_minor     bigint,
  currency         text,
  capture          text,
  payment_id       text,
  state            text NOT NULL DEFAULT 'open'::text,
  decline_code     text,
  is_compensated   boolean NOT NULL DEFAULT false,
  compensation_key text,
  attempt          integer NOT NULL DEFAULT 0,
  created_at       timestamp with time zone NOT NULL DEFAULT clock_timestamp(),
  authorized_at    timestamp with time zone,
  charged_at       timestamp with time zone,
  voided_at        timestamp with time zone,
  dispute          jsonb,
  dispute_read_at  timestamp with time zone,
  was_pending      boolean NOT NULL DEFAULT false,
  key_digest       text,
  CONSTRAINT provider_payments_pkey PRIMARY KEY (charge_key),
  CONSTRAINT provider_payments_capture_check CHECK (capture = ANY (ARRAY['automatic'::text, 'manual'::text])),
  CONSTRAINT provider_payments_payment_id_key UNIQUE (payment_id),
  CONSTRAINT provider_payments_state_check CHECK (state = ANY (ARRAY['open'::text, 'authorized'::text, 'paid'::text, 'refunded'::text, 'declined'::text, 'voided'::text]))
);
CREATE INDEX provider_payments_created_at ON provider_payments (created_at);
CREATE INDEX provider_payments_key_digest ON provider_payments (key_digest)
  WHERE key_digest IS NOT NULL;
CREATE INDEX provider_payments_order_id ON provider_payments (order_id);
CREATE INDEX provider_payments_unsettled ON provider_payments (payment_id)
  WHERE state = ANY (ARRAY['open'::text, 'authorized'::text]);
CREATE TRIGGER note_dispute_or_late_payment AFTER UPDATE ON provider_payments FOR EACH ROW
  WHEN (new.dispute IS DISTINCT FROM old.dispute OR new.is_compensated AND new.state = 'paid'::text AND old.state <> 'paid'::text)
  EXECUTE FUNCTION provider_note_change();
CREATE TRIGGER note_end_of_wait AFTER UPDATE OF state ON provider_payments FOR EACH ROW
  WHEN (old.was_pending AND old.state = 'open'::text AND new.state <> 'open'::text)
  EXECUTE FUNCTION provider_note_change();

-- See 0004, 0005, 0010.
CREATE TABLE provider_refunds (
  refund_key      text NOT NULL,
  charge_key      text NOT NULL,
  order_id        text NOT NULL,
  kind            text NOT NULL,
  amount_minor    bigint NOT NULL,
  status          text NOT NULL,
  refund_id       text,
  failure_code    text,
  created_at      timestamp with time zone NOT NULL DEFAULT clock_timestamp(),
  pending_reason  text,
  made_at         timestamp with time zone,
  attempt         integer NOT NULL DEFAULT 0,
  returned_reason text,
  CONSTRAINT provider_refunds_pkey PRIMARY KEY (refund_key),
  CONSTRAINT provider_refunds_kind_check CHECK (kind = ANY (ARRAY['partial'::text, 'compensation'::text, 'outside'::text])),
  CONSTRAINT provider_refunds_status_check CHECK (status = ANY (ARRAY['sending'::text, 'pending'::text, 'succeeded'::text, 'failed'::text]))
);
CREATE INDEX provider_refunds_charge_key ON provider_refunds (charge_key);
CREATE INDEX provider_refunds_made_at ON provider_refunds (made_at);
CREATE TRIGGER note_changed_refund AFTER UPDATE ON provider_refunds FOR EACH ROW
  WHEN (new.refund_id IS NOT NULL AND (new.status IS DISTINCT FROM old.status OR new.pending_reason IS DISTINCT FROM old.pending_reason))
  EXECUTE FUNCTION provider_note_change();
CREATE TRIGGER note_new_refund AFTER INSERT ON provider_refunds FOR EACH ROW
  WHEN (new.refund_id IS NOT NULL)
  EXECUTE FUNCTION provider_note_change();
CREATE TRIGGER note_returned_refund AFTER UPDATE ON provider_refunds FOR EACH ROW
  WHEN (new.returned_reason IS DISTINCT FROM old.returned_reason)
  EXECUTE FUNCTION provider_note_change();

-- See 0005, 0008, 0009, 0013.
CREATE TABLE provider_status (
  is_only_row        boolean NOT NULL DEFAULT true,
  listed_at          timestamp with time zone NOT NULL DEFAULT '-infinity'::timestamp with time zone,
  polled_at          timestamp with time zone NOT NULL DEFAULT '-infinity'::timestamp with time zone,
  last_position      bigint NOT NULL DEFAULT 0,
  events_since       timestamp with time zone,
  handled_events     text[] NOT NULL DEFAULT '{}'::text[],
  fault              text,
  fault_at           timestamp with time zone,
  invalid_request    text,
  invalid_request_at timestamp with time zone,
  events_key         text NOT NULL DEFAULT ''::text,
  events_left        jsonb NOT NULL DEFAULT '{}'::jsonb,
  was_live           boolean,
  CONSTRAINT provider_status_pkey PRIMARY KEY (is_only_row),
  CONSTRAINT provider_status_is_only_row_check CHECK (is_only_row)
);

-- See 0001, 0002, 0003, 0006.
CREATE TABLE refunds (
  charge_key      text NOT NULL,
  refund_key      text NOT NULL,
  order_id        text NOT NULL,
  amount_minor    integer,
  currency        text NOT NULL,
  created_at      timestamp with time zone NOT NULL DEFAULT clock_timestamp(),
  amount_minor_64 bigint,
  pending_reason  text,
  failure_code    text,
  CONSTRAINT refunds_pkey PRIMARY KEY (charge_key),
  CONSTRAINT refunds_amount_check CHECK (COALESCE(amount_minor_64, amount_minor::bigint, '-1'::integer::bigint) >= 0) NOT VALID,
  CONSTRAINT refunds_amount_minor_check CHECK (amount_minor > 0),
  CONSTRAINT refunds_charge_key_fkey FOREIGN KEY (charge_key) REFERENCES charges(charge_key),
  CONSTRAINT refunds_currency_check CHECK (currency ~ '^[A-Z]{3}$'::text),
  CONSTRAINT refunds_order_id_check CHECK (char_length(order_id) >= 1 AND char_length(order_id) <= 64),
  CONSTRAINT refunds_refund_key_check CHECK (char_length(refund_key) >= 1 AND char_length(refund_key) <= 255)
);
CREATE INDEX refunds_created_at ON refunds (created_at);
CREATE INDEX refunds_order_id ON refunds (order_id);
CREATE TRIGGER note_change AFTER INSERT OR UPDATE ON refunds FOR EACH ROW
  EXECUTE FUNCTION note_change_of_row();
CREATE TRIGGER refund_only_remainder BEFORE INSERT ON refunds FOR EACH ROW
  EXECUTE FUNCTION refund_only_remainder();

-- See 0011.
CREATE TABLE view_versions (
  charge_key text NOT NULL,
  version    bigint NOT NULL,
  CONSTRAINT view_versions_pkey PRIMARY KEY (charge_key)
);

-- See 0003.
CREATE FUNCTION lock_charge(charge_key text)
 RETURNS void
 LANGUAGE sql
AS $function$ select pg_advisory_xact_lock(hashtextextended('charge ' || charge_key, 0)) $function$;

-- See 0006.
CREATE FUNCTION note_change_of_row()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
begin
  perform note_charge_change(new.charge_key);
  return null;
end $function$;

-- See 0007.
CREATE FUNCTION note_charge_change(changed_key text)
 RETURNS void
 LANGUAGE sql
AS $function$
  select pg_advisory_xact_lock_shared(hashtextextended('charge changes', 0));
  insert into charge_changes (charge_key, order_id, position)
  select changed_key, order_id,
    greatest((extract(epoch from clock_timestamp()) * 1000000)::bigint, (select max(position) + 1 from charge_changes))
  from (select order_id from charges where charge_key = changed_key
    union all select order_id from deferred_charges where charge_key = changed_key limit 1) as charge
  on conflict (charge_key) do update set position = excluded.position;
$function$;

-- See 0007.
CREATE FUNCTION note_end_of_wait()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
begin
  perform note_charge_change(charge_key) from deferred_charges where charge_key = new.charge_key and authorized_at is null;
  return null;
end $function$;

-- See 0005.
CREATE FUNCTION provider_note_change()
 RETURNS trigger
 LANGUAGE plpgsql
 SET search_path TO '$user', 'public'
AS $function$
begin
  insert into provider_changes (charge_key, order_id) values (new.charge_key, new.order_id)
  on conflict (charge_key) do update set position = null;
  return null;
end $function$;

-- See 0003.
CREATE FUNCTION refund_only_remainder()
 RETURNS trigger
 LANGUAGE plpgsql
AS $function$
declare
  refunded bigint;
begin
  perform lock_charge(new.charge_key);
  select sum(amount_minor) into refunded from partial_refunds
  where charge_key = new.charge_key and failure_code is null;
  if refunded is not null then
    new.amount_minor_64 := coalesce(new.amount_minor_64, new.amount_minor) - refunded;
    new.amount_minor := case when new.amount_minor_64 between 1 and 2147483647 then new.amount_minor_64 end;
  end if;
  return new;
end $function$;
