// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.observability.bench;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.MetadataNames;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.api.json.InferRequestReader;
import io.rhizome.v1.RunBenchRequest;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.stream.LongStream;

/** Chooses the requests of a test under load: the user's own, or made ones that suit the model. */
record Workloads(RunBenchRequest asked) {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final int PROMPT_WORDS = 100;
  private static final int ANSWER_TOKENS = 64;
  private static final int TEXT_WORDS = 60;
  private static final int RANKED_TEXTS = 8;
  private static final String BOUNDARY = "rhizome-bench-5f0c8e41d7b39a26";

  private static final String CHAT = "/v1/chat/completions";
  private static final String COMPLETIONS = "/v1/completions";
  private static final String EMBEDDINGS = "/v1/embeddings";
  private static final String RERANK = "/v1/rerank";

  /** The field by which a body shows its path. */
  private static final List<Map.Entry<String, String>> PATHS =
      List.of(
          Map.entry("messages", CHAT),
          Map.entry("documents", RERANK),
          Map.entry("input", EMBEDDINGS),
          Map.entry("prompt", COMPLETIONS));

  /** Returns the workloads to try in turn, because an engine does not tell its model's task. */
  List<Workload> candidates(ModelMetadataResponse model) throws MalformedException {
    if (asked.getBodiesCount() > 0) {
      return List.of(ofBodies());
    }
    if (model.getInputsCount() > 0
        && model.getInputsList().stream()
            .noneMatch(input -> input.getName().equals(MetadataNames.PROMPT))) {
      return new TensorWorkloads(asked, model).candidates();
    }
    if (asked.getFilesCount() > 0) {
      return List.of(transcriptions(asked.getFilesList(), "one of the samples"));
    }
    List<Workload> all = new ArrayList<>(List.of(chats(), embeddings(), rankings()));
    if (asked.getTextsCount() == 0) {
      String sound = "a made sound of " + MadeSamples.SOUND_SECONDS + " s";
      all.add(transcriptions(List.of(MadeSamples.sound()), sound));
    }
    return Collections.unmodifiableList(all);
  }

  private String text(long number, int words) {
    int given = asked.getTextsCount();
    return given == 0 ? MadeSamples.text(number, words) : asked.getTexts((int) (number % given));
  }

  private String describeText(int words) {
    return asked.getTextsCount() == 0
        ? "a made text of " + words + " words"
        : "one of the " + asked.getTextsCount() + " samples";
  }

  private Workload chats() {
    String task = asked.getTextsCount() == 0 ? "\nWrite a long story with these words." : "";
    return new Workload(
        "a chat of %s, answered with up to %d tokens"
            .formatted(describeText(PROMPT_WORDS), ANSWER_TOKENS),
        number -> {
          ObjectNode body = JSON.createObjectNode().put("max_tokens", ANSWER_TOKENS);
          body.putArray("messages")
              .addObject()
              .put("role", "user")
              .put("content", text(number, PROMPT_WORDS) + task);
          return sample(CHAT, body);
        });
  }

  private Workload embeddings() {
    return new Workload(
        "the embedding of " + describeText(TEXT_WORDS),
        number ->
            sample(EMBEDDINGS, JSON.createObjectNode().put("input", text(number, TEXT_WORDS))));
  }

  private Workload rankings() {
    return new Workload(
        "the ranking of %d times %s".formatted(RANKED_TEXTS, describeText(TEXT_WORDS)),
        number -> {
          ObjectNode body = JSON.createObjectNode().put("query", MadeSamples.text(-number, 8));
          LongStream.range(number * RANKED_TEXTS, (number + 1) * RANKED_TEXTS)
              .mapToObj(each -> text(each, TEXT_WORDS))
              .forEach(body.putArray("documents")::add);
          return sample(RERANK, body);
        });
  }

  private Workload transcriptions(List<ByteString> files, String description) {
    String part = "--" + BOUNDARY + "\r\nContent-Disposition: form-data; name=";
    ByteString head =
        ByteString.copyFromUtf8(
            part
                + "\"model\"\r\n\r\n"
                + asked.getModel()
                + "\r\n"
                + part
                + "\"file\"; filename=\"sample.wav\"\r\n\r\n");
    ByteString tail = ByteString.copyFromUtf8("\r\n--" + BOUNDARY + "--\r\n");
    return new Workload(
        "the transcription of " + description,
        number ->
            new Workload.Sample(
                "/v1/audio/transcriptions",
                "multipart/form-data; boundary=" + BOUNDARY,
                head.concat(files.get((int) (number % files.size()))).concat(tail).toByteArray()));
  }

  /** Names the model in a body. Text is streamed, which shows the time to its first token. */
  private Workload.Sample sample(String path, ObjectNode body) {
    body.put("model", asked.getModel());
    if (path.equals(CHAT) || path.equals(COMPLETIONS)) {
      body.put("stream", true).putObject("stream_options").put("include_usage", true);
    }
    return new Workload.Sample(
        path, "application/json", body.toString().getBytes(StandardCharsets.UTF_8));
  }

  private Workload ofBodies() throws MalformedException {
    List<Workload.Sample> samples = new ArrayList<>();
    for (String body : asked.getBodiesList()) {
      try {
        samples.add(read(body));
      } catch (MalformedException | RefusedException e) {
        throw new MalformedException("sample " + (samples.size() + 1) + ": " + e.getMessage(), e);
      }
    }
    LongFunction<Workload.Sample> inTurn = number -> samples.get((int) (number % samples.size()));
    return new Workload("one of the " + samples.size() + " samples", inTurn);
  }

  private Workload.Sample read(String text) throws MalformedException, RefusedException {
    JsonNode line;
    try {
      line = JSON.readTree(text);
    } catch (JsonProcessingException e) {
      throw new MalformedException("it is not JSON: " + e.getOriginalMessage(), e);
    }
    if (line.has("inputs")) {
      var request = InferRequestReader.read(text.getBytes(StandardCharsets.UTF_8)).request();
      return new Workload.Sample(
          "", "", request.setModelName(asked.getModel()).build().toByteArray());
    }
    // A line of OpenAI's batch format has the request as its body.
    JsonNode body = line.has("custom_id") ? line.path("body") : line;
    for (Map.Entry<String, String> path : PATHS) {
      if (body.has(path.getKey())) {
        return sample(path.getValue(), (ObjectNode) body);
      }
    }
    throw new MalformedException(
        "it needs one of the fields 'messages', 'prompt', 'input', 'documents' and 'inputs'");
  }
}
