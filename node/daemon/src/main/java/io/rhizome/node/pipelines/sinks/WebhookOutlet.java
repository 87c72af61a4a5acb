// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines.sinks;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.rhizome.node.queue.HttpPoster;
import io.rhizome.node.resources.PipelineSpec;
import io.rhizome.node.secret.NodeSecrets;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Posts each result, with its id in the header {@code Idempotency-Key}. */
final class WebhookOutlet implements Outlet {
  private static final JsonMapper JSON = JsonMapper.builder().build();

  private final PipelineSpec.Hook hook;
  private final NodeSecrets secrets;
  private final HttpPoster poster;

  WebhookOutlet(PipelineSpec.Hook hook, NodeSecrets secrets, HttpPoster poster) {
    this.hook = hook;
    this.secrets = secrets;
    this.poster = poster;
  }

  @Override
  public int batchSize() {
    return 1;
  }

  @Override
  public Optional<String> deliver(List<byte[]> results) throws IOException, InterruptedException {
    byte[] result = results.get(0);
    Map<String, String> headers = new HashMap<>();
    headers.put("Idempotency-Key", JSON.readTree(result).path("id").asText());
    if (!hook.tokenSecret().isEmpty()) {
      headers.put("Authorization", "Bearer " + secrets.read(hook.tokenSecret()));
    }
    int status = poster.post(hook.url(), headers, "application/json", result);
    if (HttpPoster.refusesBody(status)) {
      return Optional.of("the webhook refused a result with status " + status);
    }
    if (status / 100 != 2) {
      throw new IOException("the webhook answered with status " + status);
    }
    return Optional.empty();
  }
}
