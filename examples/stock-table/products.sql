-- Stands in for the stock table that your shop already has.
create table products (sku, stock) as values ('BOOK', 100), ('SOLD-OUT', 0);
