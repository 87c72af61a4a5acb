// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.json;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.util.RawValue;
import io.rhizome.node.protocol.AnsweringModel;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.Truncation;
import io.rhizome.v1.JobResult;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Writes a job item's result as a JSON line, in pieces: the item number, the id if any, and the
 * response or error.
 */
public final class JobResultWriter {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final OutputForms ALL_JSON = new OutputForms(false, new TreeMap<>());
  private static final byte[] LINE_END = {'\n'};
  private static final byte[] NOTHING = {};

  private final @Nullable InferResponseWriter answer;

  /** The final piece, written after the response if there is one. */
  private byte[] last = LINE_END;

  public JobResultWriter(JobResult result) throws IOException {
    if (result.getBatch() || BatchLine.is(result.getAnswer())) {
      this.answer = null;
      this.last = batchResult(result);
      return;
    }
    InferResponseWriter written = null;
    String error = result.getError();
    if (!result.hasError()) {
      try {
        written = new InferResponseWriter(result.getAnswer(), ALL_JSON, result.getItem());
      } catch (MalformedException e) {
        error = String.valueOf(e.getMessage());
      }
    }
    this.answer = written;
    if (written == null) {
      last = error(result, error);
    }
  }

  /** Writes a result in OpenAI's batch format. */
  private static byte[] batchResult(JobResult result) {
    ObjectNode line = JSON.createObjectNode().put("id", "batch_req_" + result.getItem());
    if (result.hasError()) {
      line.put("custom_id", result.getId()).putNull("response");
      boolean tooLong = result.getError().contains(Truncation.REFUSAL);
      line.putObject("error")
          .put("code", tooLong ? "context_length_exceeded" : "failed")
          .put("message", result.getError());
    } else {
      line.put("custom_id", result.getAnswer().getId());
      ObjectNode response =
          line.putObject("response")
              .put("status_code", BatchLine.status(result.getAnswer()))
              .put("request_id", "");
      AnsweringModel.of(result.getAnswer())
          .forEachHeader((name, value) -> response.put(name.replace('-', '_'), value));
      response.putRawValue("body", new RawValue(BatchLine.body(result.getAnswer())));
      line.putNull("error");
    }
    return (line + "\n").getBytes(StandardCharsets.UTF_8);
  }

  private static byte[] error(JobResult result, String error) {
    ObjectNode line = JSON.createObjectNode().put("item", result.getItem());
    String id = result.hasError() ? result.getId() : result.getAnswer().getId();
    if (!id.isEmpty()) {
      line.put("id", id);
    }
    return (line.put("error", error) + "\n").getBytes(StandardCharsets.UTF_8);
  }

  /** The next piece; empty when the line has ended. */
  public byte[] next() throws IOException {
    byte[] piece = answer == null ? NOTHING : answer.next();
    if (piece.length == 0) {
      piece = last;
      last = NOTHING;
    }
    return piece;
  }

  /** Writes all of a result, with the line's end. */
  public static byte[] line(JobResult result) throws IOException {
    JobResultWriter writer = new JobResultWriter(result);
    ByteArrayOutputStream line = new ByteArrayOutputStream();
    for (byte[] piece = writer.next(); piece.length > 0; piece = writer.next()) {
      line.writeBytes(piece);
    }
    return line.toByteArray();
  }
}
