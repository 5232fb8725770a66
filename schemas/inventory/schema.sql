-- The inventory database after all migrations: its tables with their indexes and triggers, and then its functions.
-- It is for reading, and nothing runs it. `node scripts/schemas.ts` generates it.
-- Each "See" names the files in migrations/inventory whose comments explain what follows.

-- See 0001.
CREATE TABLE idempotency_keys (
  key        text NOT NULL,
  request    jsonb NOT NULL,
  created_at timestamp with time zone NOT NULL DEFAULT clock_timestamp(),
  CONSTRAINT idempotency_keys_pkey PRIMARY KEY (key),
  CONSTRAINT idempotency_keys_key_check CHECK (char_length(key) >= 1 AND char_length(key) <= 255)
);

-- See 0001.
CREATE TABLE releases (
  reservation_key text NOT NULL,
  release_key     text NOT NULL,
  order_id        text NOT NULL,
  items           jsonb NOT NULL,
  created_at      timestamp with time zone NOT NULL DEFAULT clock_timestamp(),
  CONSTRAINT releases_pkey PRIMARY KEY (reservation_key),
  CONSTRAINT releases_items_check CHECK (jsonb_typeof(items) = 'array'::text),
  CONSTRAINT releases_order_id_check CHECK (char_length(order_id) >= 1 AND char_length(order_id) <= 64),
  CONSTRAINT releases_release_key_check CHECK (char_length(release_key) >= 1 AND char_length(release_key) <= 255),
  CONSTRAINT releases_reservation_key_fkey FOREIGN KEY (reservation_key) REFERENCES reservations(reservation_key)
);
CREATE INDEX releases_created_at ON releases (created_at);
CREATE INDEX releases_order_id ON releases (order_id);

-- See 0001, 0004.
CREATE TABLE reservations (
  reservation_key  text NOT NULL,
  kind             text NOT NULL,
  order_id         text NOT NULL,
  items            jsonb NOT NULL,
  created_at       timestamp with time zone NOT NULL DEFAULT clock_timestamp(),
  unavailable_skus text[],
  CONSTRAINT reservations_pkey PRIMARY KEY (reservation_key),
  CONSTRAINT reservations_check CHECK ((kind = 'void'::text) = (items = '[]'::jsonb)),
  CONSTRAINT reservations_items_check CHECK (jsonb_typeof(items) = 'array'::text),
  CONSTRAINT reservations_kind_check CHECK (kind = ANY (ARRAY['reservation'::text, 'refusal'::text, 'void'::text])),
  CONSTRAINT reservations_order_id_check CHECK (char_length(order_id) >= 1 AND char_length(order_id) <= 64),
  CONSTRAINT reservations_reservation_key_check CHECK (char_length(reservation_key) >= 1 AND char_length(reservation_key) <= 255)
);
CREATE INDEX reservations_created_at ON reservations (created_at);
CREATE INDEX reservations_order_id ON reservations (order_id);

-- See 0005.
CREATE TABLE returns (
  return_key      text NOT NULL,
  reservation_key text NOT NULL,
  order_id        text NOT NULL,
  items           jsonb NOT NULL,
  created_at      timestamp with time zone NOT NULL DEFAULT clock_timestamp(),
  CONSTRAINT returns_pkey PRIMARY KEY (return_key),
  CONSTRAINT returns_items_check CHECK (jsonb_typeof(items) = 'array'::text),
  CONSTRAINT returns_reservation_key_fkey FOREIGN KEY (reservation_key) REFERENCES reservations(reservation_key)
);
CREATE INDEX returns_created_at ON returns (created_at);
CREATE INDEX returns_order_id ON returns (order_id);
CREATE INDEX returns_reservation_key ON returns (reservation_key);

-- See 0001, 0002, 0003.
CREATE TABLE stock (
  sku      text NOT NULL,
  on_hand  integer NOT NULL,
  reserved integer NOT NULL DEFAULT 0,
  CONSTRAINT stock_pkey PRIMARY KEY (sku),
  CONSTRAINT stock_on_hand_check CHECK (on_hand >= 0),
  CONSTRAINT stock_reserved_check CHECK (reserved >= 0),
  CONSTRAINT stock_sku_check CHECK (sku <> ''::text) NOT VALID
);
