// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.rhizome.node.serving.api.continuation.TextApi;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * An engine whose text follows from all that it reads, so any change of a request shows. A word is
 * one token, and so is each other character. It treats the context and a last message of the
 * assistant as Ollama 0.24.0, llama.cpp build 9222 or vLLM 0.35.0 does.
 */
final class RandomTextEngine implements ScriptedServer.Script {
  static final String OLLAMA = "library";
  static final int CONTEXT_TOKENS = 200;

  private static final int OLLAMA_CONTEXT_TOKENS = 4096;
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Pattern TOKEN = Pattern.compile("(?s)\\p{L}+|.");
  private static final List<String> PIECES =
      List.of(" if", " zü", "7", ":", " ", "\n", "\n    ", "\t", ".\n\n", "\u00a0");

  /** For each answer, the text that the engine read, followed by the text that it wrote. */
  final Set<String> transcripts = ConcurrentHashMap.newKeySet();

  private final String owner;
  private final boolean trims;

  /**
   * Creates an engine.
   *
   * @param owner names its kind, as in its list of models
   * @param trims whether its template removes white space at the end of a message
   */
  RandomTextEngine(String owner, boolean trims) {
    this.owner = owner;
    this.trims = trims;
  }

  static List<String> pieces(Random random, int count) {
    return random.ints(count, 0, PIECES.size()).mapToObj(PIECES::get).toList();
  }

  static List<String> tokens(String text) {
    return TOKEN.matcher(text).results().map(MatchResult::group).toList();
  }

  @Override
  public void answer(OutputStream out, ScriptedServer server) throws IOException {
    String request = server.current();
    JsonNode body = JSON.readTree(request.substring(request.indexOf("\r\n\r\n")));
    ScriptedServer.write(out, answer(request.split(" ", 3)[1], body));
  }

  /** Returns the whole HTTP response. */
  String answer(String path, JsonNode body) {
    return TextApi.of(path)
        .map(api -> generate(api, body))
        .orElseGet(() -> response("200 OK", page(path, body)));
  }

  private String page(String path, JsonNode body) {
    return switch (path) {
      case "/v1/models" ->
          """
          {'data':[{'id':'m','owned_by':'%s','root':'a/m','max_model_len':%d,
            'meta':{'size':1,'n_params':1,'n_vocab':1,'n_embd':1}}]}\
          """
              .formatted(owner, CONTEXT_TOKENS);
      case "/api/tags", "/api/ps" ->
          "{'models':[{'model':'m','digest':'%s'}]}".formatted("1".repeat(64));
      case "/tokenize" ->
          "{'tokens':%s}"
              .formatted(Arrays.toString(new int[tokens(body.path("prompt").asText()).size()]));
      default -> "{}";
    };
  }

  private boolean isStrict() {
    return owner.equals("vllm") || owner.equals("sglang");
  }

  private String render(JsonNode body) {
    StringBuilder text = new StringBuilder(body.path("prompt").asText());
    for (JsonNode message : body.path("messages")) {
      String content = message.path("content").asText();
      text.append(trims ? content.replaceFirst("(?U)\\s+\\z", "") : content);
      if (message.path("role").asText().equals("assistant")
          && isStrict()
          && !body.path("continue_final_message").asBoolean()) {
        text.append("<end>");
      }
    }
    return text.toString();
  }

  private String generate(TextApi api, JsonNode body) {
    List<String> prompt = tokens(render(body));
    JsonNode options = api.isOllama() ? body.path("options") : body;
    int limit =
        options
            .path(api.isOllama() ? "num_predict" : "max_tokens")
            .asInt(isStrict() && api == TextApi.COMPLETION ? 16 : 0);
    int room = CONTEXT_TOKENS - prompt.size();
    if (owner.equals(OLLAMA)) {
      int context = options.path("num_ctx").asInt(OLLAMA_CONTEXT_TOKENS);
      prompt = prompt.subList(Math.max(0, prompt.size() - context), prompt.size());
      room = body.path("shift").asBoolean(true) ? Integer.MAX_VALUE : context - prompt.size();
    } else if (room <= 0 || (isStrict() && limit > room)) {
      return response(
          "400 Bad Request", "{'error':{'message':'beyond the maximum context length'}}");
    }
    String read = String.join("", prompt);
    Random random = new Random((read + options.path("seed") + options.path("top_k")).hashCode());
    List<String> all = new ArrayList<>(pieces(random, 10 + random.nextInt(20)));
    all.add("!");
    List<String> written = all.stream().limit(limit > 0 ? Math.min(limit, room) : room).toList();
    transcripts.add(read + String.join("", written));
    StringBuilder stream = new StringBuilder();
    written.forEach(piece -> stream.append(event(api, JSON.valueToTree(piece))));
    stream.append(end(api, prompt.size()));
    return response("200 OK", stream.toString())
        .replace("application/json", api.isOllama() ? "application/x-ndjson" : "text/event-stream");
  }

  private static String event(TextApi api, JsonNode text) {
    return switch (api) {
      case CHAT -> "data: {'choices':[{'delta':{'content':%s}}]}\n\n".formatted(text);
      case COMPLETION -> "data: {'choices':[{'text':%s}]}\n\n".formatted(text);
      case MESSAGES ->
          "data: {'type':'content_block_delta','delta':{'text':%s}}\n\n".formatted(text);
      case OLLAMA_CHAT -> "{'message':{'content':%s},'done':false}\n".formatted(text);
      case OLLAMA_GENERATE -> "{'response':%s,'done':false}\n".formatted(text);
    };
  }

  private static String end(TextApi api, int promptTokens) {
    return switch (api) {
      case CHAT, COMPLETION ->
          "data: {'choices':[],'usage':{'prompt_tokens':%d}}\n\ndata: [DONE]\n\n"
              .formatted(promptTokens);
      case MESSAGES ->
          "data: {'type':'message_delta','usage':{'input_tokens':%d}}\n\ndata: {'type':'message_stop'}\n\n"
              .formatted(promptTokens);
      case OLLAMA_CHAT, OLLAMA_GENERATE ->
          "{'done':true,'prompt_eval_count':%d}\n".formatted(promptTokens);
    };
  }

  private static String response(String status, String singleQuoted) {
    return ScriptedServer.answer(status, singleQuoted.replace('\'', '"'));
  }
}
