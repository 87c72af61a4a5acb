// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.engine;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The paths of an engine that clients and peers may reach: a list of inference paths, and those
 * that the engine's operator adds. Paths are compared as they are sent, without decoding or
 * normalizing them, so an engine cannot read an allowed path as another.
 */
public final class EnginePaths {
  /** The allowed paths of Ollama's API. */
  public static final List<String> OLLAMA =
      List.of("/api/chat", "/api/generate", "/api/embed", "/api/embeddings", "/api/show");

  /** The allowed paths of llama.cpp outside {@code /v1/}. vLLM and SGLang have the last two. */
  public static final List<String> LLAMA_CPP =
      List.of("/chat/completions", "/completion", "/infill", "/tokenize", "/detokenize");

  /** Plain names below {@code /v1/}: no encoded characters or dots that lead to other paths. */
  private static final Pattern OPEN = Pattern.compile("/v1(/[A-Za-z0-9_-]+){1,16}");

  /** Paths that are Rhizome's own, or by which vLLM changes what it serves. */
  private static final Pattern CLOSED = Pattern.compile("/v1/(jobs|vision|(un)?load_).*");

  /** The inference paths below {@code /v1/}. A star stands for one segment. */
  private static final List<String> INFERENCE =
      Stream.of(
              // OpenAI and Anthropic
              "chat/completions completions edits embeddings moderations",
              "engines/*/completions engines/*/embeddings",
              "responses responses/compact responses/input_tokens responses/*/cancel",
              "audio/speech audio/transcriptions audio/translations",
              "images/edits images/generations images/variations videos",
              "complete messages messages/count_tokens",
              // vLLM, SGLang and llama.cpp
              "chat/completions/batch chat/completions/input_tokens",
              "chat/completions/render completions/render messages/render responses/render",
              "chat/completions/derender completions/derender",
              "classify decisions pooling rerank reranking score systemone tokenize detokenize",
              "audio/generate audio/speech/batch videos/sync",
              // LocalAI
              "audio/classification audio/diarization sound-generation text-to-speech/* tts vad",
              "depth detection images/inpainting images/upscale mcp/chat/completions",
              "face/analyze face/embed face/identify face/verify",
              "voice/analyze voice/embed voice/identify voice/verify",
              // TabbyAPI and text-generation-webui
              "token/decode token/encode",
              "internal/chat-prompt internal/decode internal/encode internal/logits internal/token-count",
              // Mistral's and Cohere's APIs, and NVIDIA NIM
              "fim/completions ocr chat embed generate ranking")
          .flatMap(line -> Stream.of(line.split(" ")))
          .map(path -> "/v1/" + path)
          .toList();

  /** A query of printable ASCII characters without a fragment. */
  private static final Pattern QUERY = Pattern.compile("[!-~&&[^#]]*");

  /**
   * Parameters by which some servers override the body's model or the method, and encoded names.
   */
  private static final Pattern OVERRIDE =
      Pattern.compile(
          "(^|[&;])(model|_method|[^&;=%]*%(?!5[bd])[^&;=]{0,64})=", Pattern.CASE_INSENSITIVE);

  private static final Pattern INFER =
      Pattern.compile("/v2/models/[^/]+(/versions/\\w[\\w.-]*)?/infer/?");

  /** KServe's first protocol. */
  private static final Pattern PREDICT =
      Pattern.compile("/v1/models/([A-Za-z0-9][\\w.-]*):predict");

  private static final Pattern METADATA = Pattern.compile("/v2/models/[^/]+");

  /** Paths that an engine answers without running the model. */
  private static final Pattern WITHOUT_MODEL =
      Pattern.compile(
          "/api/show|/(de)?tokenize|/v1/(.*/)?(count_tokens|input_tokens|token-count|chat-prompt|cancel"
              + "|(de)?tokenize|(de)?render|encode|decode)");

  private static final Pattern EMBEDDING =
      Pattern.compile("/(v1|api)/(engines/[^/]+/)?(embed|embeddings|pooling)(\\?.*)?");

  /** The paths of chats and completions. Most requests have one, and so need no pattern. */
  private static final Set<String> TEXT =
      Set.of(
          "/api/chat",
          "/api/generate",
          "/completion",
          "/infill",
          "/chat/completions",
          "/v1/chat/completions",
          "/v1/completions",
          "/v1/messages",
          "/v1/responses");

  private EnginePaths() {}

  /** Returns the model that a path of KServe's first protocol names; empty for any other path. */
  public static Optional<String> modelOfPredict(String path) {
    if (!path.endsWith(":predict")) {
      return Optional.empty();
    }
    Matcher predict = PREDICT.matcher(path);
    return predict.matches() ? Optional.of(predict.group(1)) : Optional.empty();
  }

  /** Returns whether a request asks for vectors, which only equal weights make comparable. */
  public static boolean embeds(EngineRequest request) {
    return !generatesText(request) && EMBEDDING.matcher(request.path()).matches();
  }

  /** Returns whether a request asks for a chat or a completion. */
  public static boolean generatesText(EngineRequest request) {
    return TEXT.contains(withoutQuery(request));
  }

  /** Returns whether a request turns text into token ids or back, which differ for each model. */
  public static boolean convertsTokens(EngineRequest request) {
    return !generatesText(request) && withoutQuery(request).matches(".*(tokenize|encode|decode)");
  }

  /** Returns whether a request needs a slot of the engine. */
  public static boolean runsModel(EngineRequest request) {
    return request.method().equals("POST")
        && (generatesText(request) || !WITHOUT_MODEL.matcher(withoutQuery(request)).matches());
  }

  private static String withoutQuery(EngineRequest request) {
    int query = request.path().indexOf('?');
    return query < 0 ? request.path() : request.path().substring(0, query);
  }

  /**
   * Returns whether a path without query is one below {@code /v1/} that an engine may have. The
   * node of the engine decides whether it is allowed.
   */
  public static boolean isOpenAi(String path) {
    return TEXT.contains(path)
        ? path.startsWith("/v1/")
        : OPEN.matcher(path).matches() && !CLOSED.matcher(path).matches();
  }

  /**
   * Returns whether a request may be sent to an engine.
   *
   * @param added the paths that the engine's operator allows, too
   */
  public static boolean allows(EngineRequest request, List<String> added) {
    if (TEXT.contains(request.path()) && request.method().equals("POST")) {
      return true;
    }
    String[] parts = request.path().split("\\?", 2);
    String path = parts[0];
    if (parts.length > 1
        && !request.continues()
        && (!QUERY.matcher(parts[1]).matches() || OVERRIDE.matcher(parts[1]).find())) {
      return false;
    }
    boolean stored = ResponseOrigin.isStoredPath(path) && !path.endsWith("/cancel");
    if (request.method().equals("GET")) {
      return stored || METADATA.matcher(path).matches();
    }
    if (request.method().equals("DELETE")) {
      return stored && !path.endsWith("/input_items");
    }
    if (!request.method().equals("POST")) {
      return false;
    }
    return isOpenAi(path)
        ? isListed(path, INFERENCE) || isListed(path, added)
        : OLLAMA.contains(path)
            || LLAMA_CPP.contains(path)
            || INFER.matcher(path).matches()
            || modelOfPredict(path).isPresent();
  }

  private static boolean isListed(String path, List<String> patterns) {
    return patterns.contains(path)
        || patterns.stream()
            .filter(pattern -> pattern.contains("*"))
            .anyMatch(pattern -> path.matches(pattern.replace("*", "[^/]+")));
  }
}
