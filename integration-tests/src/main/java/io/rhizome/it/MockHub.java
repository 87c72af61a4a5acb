// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/**
 * A model hub on loopback. The folders in a directory are its repositories, all of one owner. It
 * answers the requests that huggingface_hub 2.8.0 makes to list and download files.
 */
public final class MockHub implements AutoCloseable {
  /** Owns every repository. */
  public static final String OWNER = "acme";

  private static final String API = "/api/models/" + OWNER + "/";
  private static final String COMMIT = "c0ffee0000000000000000000000000000000000";
  private static final ObjectMapper JSON = new ObjectMapper();

  private final Path repositories;
  private final HttpServer server;

  private MockHub(Path repositories, HttpServer server) {
    this.repositories = repositories;
    this.server = server;
  }

  /** Starts a hub that serves the repositories in the given directory. */
  public static MockHub start(Path repositories) throws IOException {
    InetSocketAddress anyPort = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    MockHub hub = new MockHub(repositories, HttpServer.create(anyPort, 0));
    hub.server.createContext("/", hub::answer);
    hub.server.start();
    return hub;
  }

  /** The hub's URL, for the variable {@code HF_ENDPOINT}. */
  public String endpoint() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  private void answer(HttpExchange exchange) throws IOException {
    String path = exchange.getRequestURI().getPath();
    String files = "/resolve/" + COMMIT + "/";
    byte[] body = null;
    if (path.startsWith(API) && path.endsWith("/revision/main")) {
      body = "{\"sha\":\"%s\"}".formatted(COMMIT).getBytes(StandardCharsets.UTF_8);
    } else if (path.startsWith(API) && path.endsWith("/tree/" + COMMIT)) {
      body = list(repositories.resolve(path.substring(API.length(), path.indexOf("/tree/"))));
    } else if (path.startsWith("/" + OWNER + "/") && path.contains(files)) {
      String file = path.substring(OWNER.length() + 2).replace(files, "/");
      body = Files.readAllBytes(repositories.resolve(file));
    }
    exchange.sendResponseHeaders(body == null ? 404 : 200, body == null ? -1 : body.length);
    if (body != null) {
      exchange.getResponseBody().write(body);
    }
    exchange.close();
  }

  private static byte[] list(Path repository) throws IOException {
    ArrayNode entries = JSON.createArrayNode();
    try (Stream<Path> all = Files.walk(repository)) {
      List<Path> files = all.filter(Files::isRegularFile).toList();
      for (Path file : files) {
        entries
            .addObject()
            .put("type", "file")
            .put("path", repository.relativize(file).toString())
            .put("size", Files.size(file))
            .put("oid", blobId(Files.readAllBytes(file)));
      }
    }
    return JSON.writeValueAsBytes(entries);
  }

  /** Returns the Git blob id of a file. */
  private static String blobId(byte[] content) {
    try {
      MessageDigest sha1 = MessageDigest.getInstance("SHA-1");
      sha1.update(("blob " + content.length + "\0").getBytes(StandardCharsets.US_ASCII));
      return HexFormat.of().formatHex(sha1.digest(content));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-1", e);
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
