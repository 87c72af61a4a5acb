// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * An Ollama that treats its context as version 0.24.0 does. A word is one token. Its answer is the
 * number of tokens that it has read, and so is an embedding.
 */
final class SmallOllama implements ScriptedServer.Script {
  static final int TRAINED_TOKENS = 8192;
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String TOO_LONG = "{'error':'the input length exceeds the context length'}";

  /** Each context with which it has loaded the model. */
  final List<Integer> loads = new CopyOnWriteArrayList<>();

  /** The path and body of each request for the model. */
  final List<String> asked = new CopyOnWriteArrayList<>();

  private final int defaultTokens;
  private final int memoryTokens;
  private volatile int loadedTokens;

  /** Creates an Ollama that has the memory for a context of {@code memoryTokens}. */
  SmallOllama(int defaultTokens, int memoryTokens) {
    this.defaultTokens = defaultTokens;
    this.memoryTokens = memoryTokens;
  }

  /** Loads the model, as another client may. */
  void load(int tokens) {
    if (tokens != loadedTokens) {
      loadedTokens = tokens;
      loads.add(tokens);
    }
  }

  @Override
  public void answer(OutputStream out, ScriptedServer server) throws IOException {
    String request = server.current();
    String path = request.split(" ", 3)[1];
    JsonNode body = JSON.readTree(request.substring(request.indexOf("\r\n\r\n")).getBytes(UTF_8));
    String page =
        switch (path) {
          case "/v1/models" -> "{'data':[{'id':'m','owned_by':'library'}]}";
          case "/api/version" -> "{'version':'0.24.0'}";
          case "/api/tags" -> "{'models':[{'model':'m','digest':'%s'}]}".formatted("1".repeat(64));
          case "/api/ps" ->
              loadedTokens == 0
                  ? "{'models':[]}"
                  : "{'models':[{'model':'m','context_length':%d}]}".formatted(loadedTokens);
          case "/api/show" ->
              "{'model_info':{'general.architecture':'a','a.context_length':%d}}"
                  .formatted(TRAINED_TOKENS);
          default -> "";
        };
    ScriptedServer.write(out, page.isEmpty() ? run(path, body) : response("200 OK", page));
  }

  private synchronized String run(String path, JsonNode body) {
    asked.add(path + " " + body);
    boolean own = path.startsWith("/api/");
    int context = own ? body.at("/options/num_ctx").asInt(defaultTokens) : defaultTokens;
    if (context > memoryTokens) {
      loadedTokens = 0;
      return response(
          "500 Error", "{'error':'model requires more system memory than is available'}");
    }
    load(Math.min(context, TRAINED_TOKENS));
    boolean cuts = !own || body.path("truncate").asBoolean(true);
    if (path.contains("/embed")) {
      JsonNode input = body.path("input");
      List<List<Integer>> vectors = new ArrayList<>();
      for (JsonNode text : input.isArray() ? input : List.of(input)) {
        if (words(text) > loadedTokens && !cuts) {
          return response("400 Bad Request", TOO_LONG);
        }
        vectors.add(List.of(Math.min(words(text), loadedTokens)));
      }
      return response("200 OK", "{'embeddings':%s,'prompt_eval_count':1}".formatted(vectors));
    }
    int tokens = words(body.path("prompt")) + words(body.path("input"));
    for (JsonNode content : body.findValues("content")) {
      tokens += words(content);
    }
    if (tokens > loadedTokens && !cuts) {
      return response("400 Bad Request", TOO_LONG);
    }
    // Whole messages are dropped, so the count of a cut chat is well below the context.
    int read = tokens > loadedTokens ? loadedTokens / 2 : tokens;
    String text = "{'message':{'content':'read %d.'},'prompt_eval_count':%d,".formatted(read, read);
    return own && body.path("stream").asBoolean(true)
        ? response("200 OK", text + "'done':false}\n{'done':true}\n")
            .replace("application/json", "application/x-ndjson")
        : response("200 OK", text + "'done':true}");
  }

  private static int words(JsonNode text) {
    return text.asText().isBlank() ? 0 : text.asText().strip().split(" +", -1).length;
  }

  private static String response(String status, String singleQuoted) {
    return ScriptedServer.answer(status, singleQuoted.replace('\'', '"'));
  }
}
