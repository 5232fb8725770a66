"""Applies the rules for a valid request that JSON Schema cannot express."""

import calendar
import re

import schemathesis

DATES = ("createdFrom", "createdTo", "changedFrom")


@schemathesis.hook
def before_call(context, case, kwargs):
    if case.meta is None:
        return
    if case.meta.generation.mode.is_negative:
        spoil_lenient_values(case.query or {})
        return
    body = written_plainly(case.body)
    if isinstance(body, dict) and isinstance(body.get("items"), list):
        # No duplicate SKUs: uniqueItems compares whole items, not one field.
        body = {**body, "items": list({item["sku"]: item for item in body["items"]}.values())}
    is_refund = isinstance(body, dict) and case.path.endswith("/refunds")
    if is_refund and (body.get("items") or body.get("amount") == 0):
        # Only a restock may name units, or move no money.
        body = {**body, "restock": True}
    if is_refund and body.get("items") and body.get("amount") is None:
        # A return of named units states its money.
        body = {**body, "amount": 0}
    if is_refund and body.get("replaces") and body.get("amount") == 0:
        # A replacement moves money.
        body = {**body, "amount": 1}
    if case.path.endswith("/decide") and isinstance(body, dict):
        # A decision names a refund, and names it once.
        body = {**body, "paidBy": body.get("paidBy") or ["re_1"], "inAdditionTo": []}
    if isinstance(body, dict) and body.get("inAdditionTo"):
        # It names refunds that have failed or are from the provider's dashboard, and this stack has none.
        body = {name: field for name, field in body.items() if name != "inAdditionTo"}
    if case.path.endswith("/resolve") and isinstance(body, dict) and body.get("amount"):
        # Only a payment outside has an amount.
        body = {**body, "paidOutside": True}
    if isinstance(body, dict) and body.get("amount") is None:
        # Without an amount, a null could be a lost value, and would mean everything.
        lost = ("amount", "replaces", "items") if is_refund else ("amount",) if body.get("paidOutside") else ()
        body = {name: field for name, field in body.items() if name not in lost or field is not None}
    if isinstance(body, dict) and body.get("bulk") and body.get("liftHold"):
        # A bulk retry lifts no hold.
        body = {**body, "liftHold": False}
    if "/undo/" in case.path and isinstance(body, dict) and "#" in body.get("step", ""):
        # A step must be in the order's plan, and this stack has no ORDER_STEPS.
        body = {**body, "step": "payment"}
    if body != case.body or repr(body) != repr(case.body):
        case.body = body
    for name in DATES:
        if case.query and case.query.get(name):
            case.query[name] = on_a_real_day(case.query[name])


def spoil_lenient_values(query):
    """The API accepts more than these types do: an empty value, and a date in other forms."""
    for name in ("limit", "attention", *DATES):
        value = query.get(name)
        if value == "" or name in DATES and re.match(r"\d{4}", str(value)):
            query[name] = "wrong"


def on_a_real_day(moment):
    """The pattern allows 31 days in every month."""
    date = re.match(r"(\d{4})-?(\d\d)-?(\d\d)", moment)
    last = calendar.monthrange(int(date[1]), int(date[2]))[1]
    return moment if int(date[3]) <= last else f"{moment[:date.start(3)]}{last}{moment[date.end(3):]}"


def written_plainly(value):
    """Writes 1000.0 as 1000. A schema treats them as equal, but the API rejects a fraction."""
    if isinstance(value, float) and value.is_integer():
        return int(value)
    if isinstance(value, dict):
        return {name: written_plainly(field) for name, field in value.items()}
    if isinstance(value, list):
        return [written_plainly(item) for item in value]
    return value
