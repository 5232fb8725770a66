import java.time.OffsetDateTime;
import java.util.UUID;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.OrdersApi;
import org.openapitools.client.model.Order;
import org.openapitools.client.model.PlaceOrderRequest;
import org.openapitools.client.model.PlacedOrder;
import org.openapitools.client.model.Problem;

/** A shop that uses only the generated client. Its one order is held until it cancels it. */
public class Shop {
  public static void main(String[] args) throws Exception {
    ApiClient client = new ApiClient().setBasePath(args[0]);
    client.setBearerToken("demo-token");
    OrdersApi api = new OrdersApi(client);
    String key = UUID.randomUUID().toString();
    PlaceOrderRequest order = new PlaceOrderRequest().userId("user-java").amount(1000L);
    PlaceOrderRequest other = new PlaceOrderRequest().userId("user-java").amount(999_999_999_999L);

    PlacedOrder placed = api.placeOrder(key, order, "respond-async");
    String id = placed.getOrderId();
    check("processing", placed.getStatus());
    check("/problems/request-in-progress", problemOf(() -> api.placeOrder(key, order, null)));
    check("/problems/idempotency-key-reused", problemOf(() -> api.placeOrder(key, other, null)));

    OffsetDateTime yesterday = OffsetDateTime.now().minusDays(1);
    Order listed = api.listOrders(null, null, "user-java", null, yesterday, null, null, null, 50, false, null, null).getOrders().get(0);
    Order read = api.readOrder(id);
    check(read.getOrderId(), listed.getOrderId());

    check(id, api.cancelOrder(id, null).getOrderId());
    String events = api.watchOrderCall(id, null, null, null).execute().body().string();
    check(true, events.contains("\"status\":\"cancelled\""));
    api.watchOrder(id, null, null);
    check("/problems/order-cancelled", problemOf(() -> api.placeOrder(key, order, null)));
    // Keep-alive connections would delay the exit.
    System.exit(0);
  }

  private interface Call {
    Object make() throws ApiException;
  }

  private static String problemOf(Call call) throws Exception {
    try {
      return "none, but " + call.make();
    } catch (ApiException refused) {
      return Problem.fromJson(refused.getResponseBody()).getType();
    }
  }

  private static void check(Object expected, Object actual) {
    if (expected.equals(actual) || expected.equals(String.valueOf(actual))) return;
    throw new AssertionError("expected " + expected + ", got " + actual);
  }
}
