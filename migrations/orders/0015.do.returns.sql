-- The units that a refund returns, as [{"sku", "quantity"}]. Null without a restock, and for a restock that releases
-- the whole reservation.
alter table order_refunds add column items jsonb;
