// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.images;

import io.rhizome.it.Load;
import io.rhizome.it.wan.WanNode;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;

/** Sends requests at fixed rates until it is closed. The mesh's reports count the outcomes. */
final class SteadyClients implements AutoCloseable {
  private final Load load = new Load();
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
    load.addAtRate(
        System.nanoTime(),
        1_000_000_000L / perSecond,
        number -> {
          var _ = entry.http().sendAsync(request, HttpResponse.BodyHandlers.discarding());
          return true;
        });
  }

  @Override
  public void close() {
    load.close();
  }
}
