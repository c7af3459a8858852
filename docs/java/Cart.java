// A cart and a stock over HTTP, with Java 17 and no library.
//
//     trivet dev java docs/java/Cart.java

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;

public class Cart {
    static final int ATTEMPTS = 5;
    static final HttpClient CLIENT = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    /** Repeats a request while its failure can pass. That is safe for a read, and for a write with an Idempotency-Key. */
    static HttpResponse<String> send(String method, String path, String body, Map<String, String> headers)
            throws IOException, InterruptedException {
        var request = HttpRequest.newBuilder(URI.create(System.getenv("TRIVET_URL") + path))
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .header("Content-Type", "application/json")
                .timeout(Duration.ofSeconds(15));
        headers.forEach(request::header);
        for (int attempt = 1; ; attempt++) {
            long seconds = 1;
            try {
                var response = CLIENT.send(request.build(), HttpResponse.BodyHandlers.ofString());
                if (attempt == ATTEMPTS || (response.statusCode() != 429 && response.statusCode() < 502)) {
                    return response;
                }
                seconds = response.headers().firstValueAsLong("Retry-After").orElse(1);
            } catch (IOException error) {
                if (attempt == ATTEMPTS) {
                    throw error;
                }
            }
            Thread.sleep(seconds * 1000);
        }
    }

    static HttpResponse<String> expect(HttpResponse<String> response, Integer... statuses) throws IOException {
        if (!List.of(statuses).contains(response.statusCode())) {
            throw new IOException(response.statusCode() + " " + response.body());
        }
        return response;
    }

    static String row(String key) {
        // URLEncoder writes a blank as +, which a path does not decode.
        return "/v1/tables/shop/rows/" + URLEncoder.encode(key, StandardCharsets.UTF_8).replace("+", "%20");
    }

    static String newKey() {
        return UUID.randomUUID().toString();
    }

    static void put(String key, String value) throws IOException, InterruptedException {
        expect(send("PUT", row(key), value, Map.of("Idempotency-Key", newKey())), 204);
    }

    public static void main(String[] arguments) throws IOException, InterruptedException {
        // 409 means that the table exists.
        var table = "{\"name\": \"shop\", \"partitioning\": \"HASH\"}";
        expect(send("POST", "/trivet.v1.Table/Create", table, Map.of()), 200, 409);

        put("cart/42", "3 items");
        var read = expect(send("GET", row("cart/42"), "", Map.of()), 200);
        System.out.println("cart: " + read.body());

        // Another writer changes the cart, so an update of the version that was read fails.
        put("cart/42", "4 items");
        var ifUnchanged = Map.of("If-Match", read.headers().firstValue("ETag").orElseThrow(), "Idempotency-Key", newKey());
        System.out.println("stale update: " + send("PUT", row("cart/42"), "empty", ifUnchanged).statusCode());

        put("stock/p-7", "5");
        var purchase = Map.of("Idempotency-Key", newKey());
        for (var label : List.of("stock: ", "stock after a repeat: ")) {
            expect(send("POST", row("stock/p-7") + "/increment", "{\"by\": -1, \"at_least\": 0}", purchase), 200);
            System.out.println(label + expect(send("GET", row("stock/p-7"), "", Map.of()), 200).body());
        }
    }
}
