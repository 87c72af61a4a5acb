// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.dispatch.share;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.util.ByteArrayBuilder;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.rhizome.node.executor.RequestLimits;
import io.rhizome.node.protocol.RequestTiming;
import io.rhizome.node.serving.dispatch.tensors.RequestCosts;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.response.ResponseListener;
import io.rhizome.scheduler.share.SharePlan;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.stream.IntStream;

/**
 * The texts of a request for an engine's embeddings, in the API of OpenAI or of Ollama. A part
 * keeps all other bytes of the client, and the joined answer keeps each number as the engine wrote
 * it.
 */
public final class EmbeddingRows implements Rows {
  /** The answer's field with one entry for each text, by the request's path. */
  private static final Map<String, String> LISTS =
      Map.of("/v1/embeddings", "data", "/api/embed", "embeddings");

  /** The numbers of an answer that add up over its parts. */
  private static final Set<String> SUMS =
      Set.of(
          "prompt_tokens", "total_tokens", "prompt_eval_count", "total_duration", "load_duration");

  private static final ObjectMapper JSON = new ObjectMapper();

  private final byte[] body;
  private final String list;

  /** The offsets in the body at which each text begins and ends. */
  private final List<Integer> starts = new ArrayList<>();

  private final List<Integer> ends = new ArrayList<>();

  private EmbeddingRows(EngineRequest message) {
    this.body = message.body();
    this.list = Objects.requireNonNull(LISTS.get(message.path()));
  }

  /** True if the request asks for embeddings. */
  public static boolean mayBeIn(EngineRequest message) {
    return LISTS.containsKey(message.path());
  }

  /** Finds the texts of such a request. Empty unless its only input is a list of several texts. */
  public static Optional<Rows> read(EngineRequest message) {
    EmbeddingRows rows = new EmbeddingRows(message);
    try (JsonParser in = JSON.createParser(message.body())) {
      in.nextToken();
      for (String field = in.nextFieldName(); field != null; field = in.nextFieldName()) {
        in.nextToken();
        // Ollama ignores the case of a field's name.
        if (field.equalsIgnoreCase("input") && !rows.addTexts(in)) {
          return Optional.empty();
        }
        in.skipChildren();
      }
    } catch (IOException e) {
      return Optional.empty();
    }
    return rows.starts.size() < 2 || rows.commonBytes() > MAX_COMMON_BYTES
        ? Optional.empty()
        : Optional.of(rows);
  }

  private int commonBytes() {
    return starts.get(0) + body.length - ends.get(ends.size() - 1);
  }

  private boolean addTexts(JsonParser in) throws IOException {
    if (!starts.isEmpty() || !in.isExpectedStartArrayToken()) {
      return false;
    }
    while (in.nextToken() == JsonToken.VALUE_STRING && starts.size() < RequestLimits.MAX_ROWS) {
      starts.add((int) in.currentTokenLocation().getByteOffset());
      in.finishToken();
      ends.add((int) in.currentLocation().getByteOffset());
    }
    return in.currentToken() == JsonToken.END_ARRAY;
  }

  @Override
  public long[] work() {
    return IntStream.range(0, starts.size())
        .mapToLong(row -> RequestCosts.workOfTexts(1, ends.get(row) - starts.get(row)))
        .toArray();
  }

  @Override
  public byte[] part(int from, int to) {
    int tail = ends.get(ends.size() - 1);
    ByteArrayOutputStream part = new ByteArrayOutputStream();
    part.write(body, 0, starts.get(0));
    part.write(body, starts.get(from), ends.get(to - 1) - starts.get(from));
    part.write(body, tail, body.length - tail);
    return part.toByteArray();
  }

  @Override
  public RowsResponse join(SortedMap<SharePlan.Part, RowsResponse> answers, RequestTiming timing)
      throws IOException {
    ByteArrayBuilder whole = new ByteArrayBuilder();
    ObjectNode others = JSON.createObjectNode();
    try (JsonGenerator out = JSON.createGenerator(whole)) {
      out.writeStartObject();
      out.writeArrayFieldStart(list);
      for (Map.Entry<SharePlan.Part, RowsResponse> answer : answers.entrySet()) {
        copyPart(answer.getValue().body(), answer.getKey().from(), out, others);
        if (out.getOutputContext().getEntryCount() != answer.getKey().to()) {
          throw new IOException("the engine did not answer each text once");
        }
      }
      out.writeEndArray();
      for (Map.Entry<String, JsonNode> field : others.properties()) {
        out.writeObjectField(field.getKey(), field.getValue());
      }
    }
    Map<String, String> headers = new HashMap<>(answers.values().iterator().next().headers());
    headers.keySet().removeAll(Set.of("content-length", RequestTiming.HEADER));
    headers.put(
        ResponseListener.SERVED_BY,
        RowsResponse.joinNames(
            answers.values().stream()
                .map(part -> part.headers().getOrDefault(ResponseListener.SERVED_BY, ""))));
    return new RowsResponse(whole.toByteArray(), headers, timing);
  }

  private void copyPart(byte[] answer, int firstRow, JsonGenerator out, ObjectNode others)
      throws IOException {
    try (JsonParser in = JSON.createParser(answer)) {
      in.nextToken();
      for (String field = in.nextFieldName(); field != null; field = in.nextFieldName()) {
        if (in.nextToken() == JsonToken.START_ARRAY && field.equals(list)) {
          copyEntries(in, firstRow, out);
        } else {
          merge(others, field, JSON.readTree(in));
        }
      }
    }
  }

  private static void copyEntries(JsonParser in, int firstRow, JsonGenerator out)
      throws IOException {
    int depth = in.getParsingContext().getNestingDepth();
    for (JsonToken token = in.nextToken();
        in.getParsingContext().getNestingDepth() >= depth;
        token = in.nextToken()) {
      if (!token.isNumeric()) {
        out.copyCurrentEvent(in);
      } else if ("index".equals(in.currentName())) {
        out.writeNumber(firstRow + in.getIntValue());
      } else {
        out.writeNumber(in.getTextCharacters(), in.getTextOffset(), in.getTextLength());
      }
    }
  }

  private static void merge(ObjectNode into, String field, JsonNode value) {
    JsonNode earlier = into.putIfAbsent(field, value);
    if (earlier instanceof ObjectNode nested) {
      value.properties().forEach(inner -> merge(nested, inner.getKey(), inner.getValue()));
    } else if (earlier != null && SUMS.contains(field)) {
      into.put(field, earlier.asLong() + value.asLong());
    }
  }
}
