// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.cli.local.checks;

import io.rhizome.node.base.config.NodeConfig;
import io.rhizome.node.cli.output.Json;
import io.rhizome.node.engines.EngineFile;
import io.rhizome.node.engines.EngineSearch;
import io.rhizome.node.policy.sealing.NodeSealing;
import io.rhizome.text.ConfigException;
import io.rhizome.text.Urls;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Checks that a node's engines answer, and that its search finds one. Sends no key. Blocks. */
final class EngineChecks {
  private static final String CHECK = "engines";
  private static final int TIMEOUT_MILLIS = 5_000;
  private static final int MAX_LIST_BYTES = 4 << 20;
  private static final String ANSWERS = " answers";

  private EngineChecks() {}

  static List<CheckResult> run(NodeConfig config, Map<String, String> environment) {
    Set<String> urls = new LinkedHashSet<>();
    config.engines().forEach(engine -> urls.add(engine.url()));
    List<CheckResult> results = new ArrayList<>();
    try {
      urls.addAll(
          EngineFile.urlsIn(
              NodeSealing.inspectFiles(config.data(), NodeSealing.key(config, environment))));
    } catch (IOException | UncheckedIOException | ConfigException e) {
      results.add(
          CheckResult.warning(
              CHECK,
              "this command cannot read which engines are attached",
              "run it as the node's user, with the sealing key if there is one; or ask the node with `rhizome engine ls`"));
    }
    results.addAll(urls.parallelStream().map(EngineChecks::ask).toList());
    List<Integer> searched = config.engineSearch().ports();
    searched.parallelStream()
        .filter(port -> port != config.http().port())
        .map(port -> "http://127.0.0.1:" + port)
        .filter(url -> !urls.contains(url) && listsModels(url))
        .forEachOrdered(url -> results.add(CheckResult.ok(CHECK, url + ANSWERS)));
    if (!results.isEmpty()) {
      return Collections.unmodifiableList(results);
    }
    return List.of(
        searched.isEmpty()
            ? CheckResult.ok(CHECK, "none is attached")
            : CheckResult.warning(
                CHECK,
                "none answers at the ports " + searched + " of 127.0.0.1",
                "for language models, start one such as Ollama, or add its port to 'engineSearch.ports'"));
  }

  /** Returns whether the node's search would take the server for an engine. */
  private static boolean listsModels(String url) {
    try (InputStream body = open(URI.create(url + "/v1/models")).getInputStream()) {
      return EngineSearch.isEngineList(Json.MAPPER.readTree(body.readNBytes(MAX_LIST_BYTES)));
    } catch (IOException e) {
      // Nothing listens there, or a program of another kind.
      return false;
    }
  }

  private static HttpURLConnection open(URI address) throws IOException {
    HttpURLConnection http = (HttpURLConnection) address.toURL().openConnection(Proxy.NO_PROXY);
    http.setConnectTimeout(TIMEOUT_MILLIS);
    http.setReadTimeout(TIMEOUT_MILLIS);
    http.setInstanceFollowRedirects(false);
    return http;
  }

  /** Returns whether these results of {@link #run} show a running engine. */
  static boolean anyAnswers(List<CheckResult> results) {
    return results.stream().anyMatch(result -> result.summary().endsWith(ANSWERS));
  }

  /**
   * Any answer shows a running server: one of tensors lacks the path, and another may want a key.
   */
  private static CheckResult ask(String url) {
    URI address = URI.create(url.replaceFirst("(/v1)?/?$", "") + "/v1/models");
    String named = address.getScheme() + "://" + Urls.authority(address).orElseThrow();
    String remedy =
        "start it, and let it listen at that address; or detach it with `rhizome engine rm`";
    try {
      HttpURLConnection http = open(address);
      try {
        int status = http.getResponseCode();
        return status > 0 && status < HttpURLConnection.HTTP_INTERNAL_ERROR
            ? CheckResult.ok(CHECK, named + ANSWERS)
            : CheckResult.warning(
                CHECK,
                named + " answers with status " + status,
                "it may still be loading; read its log");
      } finally {
        http.disconnect();
      }
    } catch (IOException e) {
      return CheckResult.warning(
          CHECK,
          named + " does not answer: " + Urls.withoutLogins(String.valueOf(e.getMessage())),
          remedy);
    }
  }
}
