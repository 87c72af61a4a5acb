// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.translate;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import io.rhizome.node.serving.api.openai.ScoreScale;
import io.rhizome.node.serving.engine.JsonRequestBody;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Brings an engine's ranking scores to the scale that its client asked for. No engine tells its
 * scale, and llama.cpp gives logits for some models only. So one score outside 0 to 1 shows, from
 * then on, that a model gives logits.
 *
 * @param raw true if the client wants logits
 * @param givesLogits what is known of this model at this engine
 */
record RankingResponse(boolean raw, AtomicBoolean givesLogits) implements ResponseFormat {
  /** Returns an answer that it cannot read as it is. */
  @Override
  public byte[] convert(byte[] body) {
    try {
      if (hasLogit(body)) {
        givesLogits.set(true);
      }
      ScoreScale scale = givesLogits.get() ? ScoreScale.LOGIT : ScoreScale.PROBABILITY;
      return raw == (scale == ScoreScale.LOGIT) ? body : rescale(body, scale);
    } catch (IOException e) {
      return body;
    }
  }

  private static boolean hasLogit(byte[] body) throws IOException {
    try (JsonParser in = JsonRequestBody.JSON.createParser(body)) {
      while (in.nextToken() != null) {
        if (isScore(in) && ScoreScale.mustBeLogit(in.getDoubleValue())) {
          return true;
        }
      }
      return false;
    }
  }

  /** SGLang answers with a list of results, which call it {@code score}. */
  private static boolean isScore(JsonParser in) throws IOException {
    return in.currentToken().isNumeric()
        && (in.getParsingContext().getNestingDepth() == 2 ? "score" : "relevance_score")
            .equals(in.currentName())
        && in.getParsingContext().getNestingDepth() <= 3;
  }

  private byte[] rescale(byte[] body, ScoreScale scale) throws IOException {
    ByteArrayOutputStream converted = new ByteArrayOutputStream(body.length);
    try (JsonParser in = JsonRequestBody.JSON.createParser(body);
        JsonGenerator out = JsonRequestBody.JSON.createGenerator(converted)) {
      for (JsonToken token = in.nextToken(); token != null; token = in.nextToken()) {
        if (isScore(in)) {
          out.writeNumber(scale.toClient(in.getDoubleValue(), raw));
        } else {
          out.copyCurrentEventExact(in);
        }
      }
    }
    return converted.toByteArray();
  }

  @Override
  public String mediaType() {
    return "application/json";
  }

  @Override
  public byte[] convertError(byte[] body) {
    return body;
  }
}
