// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.wan;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.wan.WanHost;
import io.rhizome.it.wan.WanMesh;
import io.rhizome.it.wan.WanNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.Callable;

/** A client that asks the timer model through {@code rhizome connect}. */
public final class ConnectClient {
  private static final int LOCAL_PORT = 8000;
  private static final Duration REQUEST_LIMIT = Duration.ofSeconds(30);
  private static final String BODY =
      "{\"inputs\": [{\"name\": \"x\", \"datatype\": \"FP32\", \"shape\": [1], \"data\": [0]}]}";
  private static final ObjectMapper JSON = new ObjectMapper();

  private ConnectClient() {}

  /** Starts {@code rhizome connect}, and returns a client of its local endpoint. */
  public static Callable<String> start(WanMesh mesh, WanHost laptop, WanNode entry)
      throws IOException, InterruptedException {
    Path log = mesh.directory().resolve("connect.log");
    Process process =
        laptop.start(
            log,
            mesh.commandLine(
                "connect",
                entry.host().address() + ":" + WanNode.API_PORT,
                "--ca=" + mesh.directory().resolve("ca.pem"),
                "--api-key=" + mesh.clientKey(),
                "--state=" + mesh.directory().resolve("connect.state")));
    ThreeSites.require(
        "`connect` to be ready",
        () -> !process.isAlive() || Files.readString(log).contains("ready:"));
    if (!process.isAlive()) {
      throw new IllegalStateException("`connect` has ended: " + Files.readString(log));
    }
    String path = "/v2/models/" + ThreeSites.MODEL + "/infer";
    HttpRequest request =
        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + laptop.forward(LOCAL_PORT) + path))
            .timeout(REQUEST_LIMIT)
            .POST(HttpRequest.BodyPublishers.ofString(BODY))
            .build();
    HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    return () -> servedBy(http.send(request, HttpResponse.BodyHandlers.ofString()));
  }

  private static String servedBy(HttpResponse<String> response) throws IOException {
    if (response.statusCode() != 200) {
      throw new IOException(response.statusCode() + " " + response.body());
    }
    return JSON.readTree(response.body()).path("parameters").path("rhizome_served_by").asText();
  }
}
