// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.base.outbound.HttpTarget;
import io.rhizome.node.base.outbound.OutboundHttp;
import io.rhizome.node.base.outbound.Webhook;
import io.rhizome.node.base.queue.Outlet;
import io.rhizome.node.base.queue.Receipt;
import io.rhizome.node.base.secret.NodeSecrets;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Posts each result, with its id in the header {@code Idempotency-Key}. */
final class WebhookOutlet implements Outlet {
  private static final JsonMapper JSON = JsonMapper.builder().build();
  private static final Duration POST_LIMIT = Duration.ofSeconds(30);

  private final Webhook hook;
  private final NodeSecrets secrets;
  private final OutboundHttp http;

  WebhookOutlet(Webhook hook, NodeSecrets secrets, OutboundHttp http) {
    this.http = http;
    this.hook = hook;
    this.secrets = secrets;
  }

  @Override
  public int batchSize() {
    return 1;
  }

  @Override
  public Receipt deliver(List<byte[]> results) throws IOException, InterruptedException {
    byte[] result = results.get(0);
    HttpTarget target =
        hook.target(secrets)
            .withHeader("Idempotency-Key", JSON.readTree(result).path("id").asText());
    return Receipt.of(http.post(target, "application/json", result, POST_LIMIT));
  }
}
