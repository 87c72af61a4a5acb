// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.household;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.it.Checkout;
import io.rhizome.it.PortPlan;
import io.rhizome.it.engine.RealOllama;
import io.rhizome.it.household.Household;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Sends the requests of {@code household-corpus.txt} to a real Ollama, to its node, and to a paired
 * {@code connect}, and counts the answers that differ.
 */
final class AlikeRow {
  private static final ObjectMapper JSON = new ObjectMapper();

  /** The fields that differ between two answers of one Ollama. */
  private static final Pattern VARYING =
      Pattern.compile(
          "id|item_id|created|(created|completed|expires)_at|\\w+_duration|\\w*cache\\w*");

  /** Ollama lists a model's parameters in the random order of a map. */
  private static final Set<String> UNORDERED = Set.of("modelfile", "parameters");

  private static final String TABLE = "docs/reference/language-apis.md";
  private static final String TABLE_TITLE = "## What differs from Ollama";

  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /**
   * One line of the corpus.
   *
   * @param listedAs words of the table's row that describes a known difference; empty for none
   * @param origin the origin of a web page; empty for none
   */
  private record Call(String listedAs, String method, String path, String origin, String body) {
    static Call parse(String line) {
      String[] cells = Stream.of(line.split("\\|", 5)).map(String::strip).toArray(String[]::new);
      return new Call(cells[0], cells[1], cells[2], cells[3], cells[4]);
    }
  }

  private AlikeRow() {}

  static Map<String, Double> run(Checkout checkout) throws IOException, InterruptedException {
    int port = PortPlan.freeTcpPort();
    String url = "http://127.0.0.1:" + port;
    String page = Files.readString(checkout.root().resolve(TABLE));
    String table = page.substring(page.indexOf(TABLE_TITLE)).split("\n## ", 2)[0];
    RealOllama ollama = new RealOllama(port, true, UnaryOperator.identity());
    try (ollama;
        Household home = new Household(checkout)) {
      home.found(url);
      home.connect();
      Household.await(
          "the model",
          () -> home.get(Household.Computer.THIRD, "/api/tags").contains(RealOllama.MODEL));
      return new AlikeRow().compare(url, home, table);
    }
  }

  private Map<String, Double> compare(String ollama, Household home, String table)
      throws IOException, InterruptedException {
    List<Call> corpus = readCorpus();
    int listed = 0;
    int others = 0;
    for (Call call : corpus) {
      // The table lists that a node answers with the model's own capitals. The rest must agree.
      String expected = send(ollama, call).replaceAll("(?i)" + RealOllama.MODEL, RealOllama.MODEL);
      for (Household.Computer computer :
          List.of(Household.Computer.DESKTOP, Household.Computer.THIRD)) {
        String got = send(home.url(computer), call);
        if (got.equals(expected)) {
          continue;
        }
        if (isListed(call, table, expected, got)) {
          listed++;
        } else {
          others++;
          System.out.printf(
              "  %s at %s%n    Ollama: %.600s%n    there:  %.600s%n",
              call, computer, expected, got);
        }
      }
    }
    return new TreeMap<>(
        Map.of(
            "requests",
            (double) corpus.size(),
            "listed",
            (double) listed,
            "differences",
            (double) others));
  }

  /** Returns whether the table has the call's row. A row must name a status that differs. */
  private static boolean isListed(Call call, String table, String expected, String got) {
    String status = got.substring(0, got.indexOf(' '));
    return !call.listedAs().isEmpty()
        && table
            .lines()
            .filter(row -> row.contains(call.listedAs()))
            .anyMatch(row ->
                expected.startsWith(status) || row.substring(row.indexOf(" | ")).contains(status));
  }

  private static List<Call> readCorpus() throws IOException {
    try (InputStream in =
        Objects.requireNonNull(AlikeRow.class.getResourceAsStream("/household-corpus.txt"))) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .lines()
          .filter(line -> !line.isBlank() && !line.startsWith("#"))
          .map(Call::parse)
          .toList();
    }
  }

  /** Returns what a client can rely on in the answer. */
  private String send(String url, Call call) throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url + call.path()))
            .timeout(Household.LIMIT)
            .method(call.method(), HttpRequest.BodyPublishers.ofString(call.body()));
    if (!call.body().isEmpty()) {
      request.header("Content-Type", "application/json");
    }
    if (!call.origin().isEmpty()) {
      request.header("Origin", call.origin());
    }
    boolean preflight = call.method().equals("OPTIONS");
    if (preflight) {
      request
          .header("Access-Control-Request-Method", "POST")
          .header("Access-Control-Request-Headers", "content-type");
    }
    HttpResponse<String> answer = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
    String allowed = answer.headers().firstValue("access-control-allow-origin").orElse("no origin");
    // A browser reads only this of a preflight or a refusal.
    if (preflight || answer.statusCode() == 403) {
      return (answer.statusCode() / 100 == 2 ? "2xx" : answer.statusCode()) + " " + allowed;
    }
    String type = answer.headers().firstValue("content-type").orElse("").split(";", 2)[0];
    return String.join(
        " ",
        "" + answer.statusCode(),
        type,
        allowed,
        answer.body().lines().map(AlikeRow::normalize).collect(Collectors.joining(" ")));
  }

  private static String normalize(String line) {
    try {
      return line.contains("{")
          ? line.substring(0, line.indexOf('{'))
              + normalize(JSON.readTree(line.substring(line.indexOf('{'))))
          : line;
    } catch (JsonProcessingException e) {
      return line;
    }
  }

  private static String normalize(JsonNode value) {
    if (value.isArray()) {
      return value.valueStream().map(AlikeRow::normalize).toList().toString();
    }
    if (!value.isObject()) {
      return value.toString();
    }
    SortedMap<String, String> fields = new TreeMap<>();
    value.forEachEntry((name, field) ->
        fields.put(
            name,
            VARYING.matcher(name).matches() && !field.asText().startsWith("smol")
                ? "*"
                : UNORDERED.contains(name)
                    ? field.asText().lines().sorted().toList().toString()
                    : normalize(field)));
    return fields.toString();
  }
}
