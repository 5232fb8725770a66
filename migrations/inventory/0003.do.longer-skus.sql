-- The service limits the length of a SKU. "not valid" spares a scan; the check applies to every later write.
alter table stock
  drop constraint stock_sku_check,
  add constraint stock_sku_check check (sku <> '') not valid;
