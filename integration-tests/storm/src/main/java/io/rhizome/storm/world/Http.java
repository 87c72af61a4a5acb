// SPDX-License-Identifier: Apache-2.0
package io.rhizome.storm.world;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.client.WebClientRequestPreparation;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.CommonPools;
import com.linecorp.armeria.common.HttpHeaders;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.MediaType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletionException;

/** A blocking HTTP/1.1 client of the process that makes it. It never repeats a request. */
public final class Http {
  private static final ObjectMapper JSON = new ObjectMapper();

  /** The pool of connections to each address. */
  private final Map<String, WebClient> clients = new HashMap<>();

  /**
   * An answer, whose headers include its trailers. If the connection failed, the status is 0 and
   * the text says why.
   */
  public record Answer(int status, String text, HttpHeaders headers) {
    public JsonNode json() {
      try {
        return JSON.readTree(text);
      } catch (IOException e) {
        throw new UncheckedIOException("no JSON: " + text, e);
      }
    }
  }

  /** Stops reusing the connections to an address. Those to a host that lost power look open. */
  void forget(String address) {
    clients.remove(address);
  }

  private WebClientRequestPreparation prepare(String url) {
    String address = URI.create(url).getHost();
    return clients.computeIfAbsent(address, _ -> newClient()).prepare();
  }

  private static WebClient newClient() {
    return WebClient.builder()
        .factory(
            ClientFactory.builder()
                .workerGroup(CommonPools.workerGroup(), false)
                .preferHttp1(true)
                .build())
        .build();
  }

  public Answer get(String url, String key, Duration limit) {
    return send(prepare(url).method(HttpMethod.GET), url, key, limit);
  }

  public Answer post(String url, String key, String json, Duration limit) {
    return send(
        prepare(url).method(HttpMethod.POST).content(MediaType.JSON, json), url, key, limit);
  }

  private static Answer send(
      WebClientRequestPreparation request, String url, String key, Duration limit) {
    try {
      AggregatedHttpResponse answer =
          request
              .disablePathParams()
              .path(url)
              .header("authorization", "Bearer " + key)
              .responseTimeout(limit)
              .execute()
              .aggregate()
              .join();
      return new Answer(
          answer.status().code(),
          answer.contentUtf8(),
          answer.headers().toBuilder().add(answer.trailers()).build());
    } catch (CompletionException e) {
      return new Answer(0, String.valueOf(e.getCause()), HttpHeaders.of());
    }
  }
}
