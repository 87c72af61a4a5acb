// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.images;

import io.rhizome.it.wan.WanNode;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** Sends requests at fixed rates until it is closed. The mesh's reports count the outcomes. */
final class SteadyClients implements AutoCloseable {
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final String clientKey;

  SteadyClients(String clientKey) {
    this.clientKey = clientKey;
  }

  void add(WanNode entry, String model, byte[] body, int perSecond) {
    HttpRequest request =
        entry
            .request("/v2/models/" + model + "/infer", clientKey)
            .POST(HttpRequest.BodyPublishers.ofByteArray(body))
            .build();
    var unused =
        timer.scheduleAtFixedRate(
            () -> {
              var unusedResponse =
                  entry.http().sendAsync(request, HttpResponse.BodyHandlers.discarding());
            },
            0,
            1000 / perSecond,
            TimeUnit.MILLISECONDS);
  }

  @Override
  public void close() {
    timer.shutdownNow();
  }
}
