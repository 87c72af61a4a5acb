// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.api.openai;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.rhizome.node.base.text.FormScanner;
import io.rhizome.node.executor.tasks.TaskOutputs;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelInferRequest;
import io.rhizome.node.protocol.inference.ModelInferResponse;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.engine.EngineRequest;
import io.rhizome.node.serving.engine.FormRequestBody;
import io.rhizome.text.Excerpt;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * A request of OpenAI's API for transcriptions, and its answer. The models of nodes know one
 * language and take no hints, so {@code language}, {@code prompt} and the like have no effect.
 *
 * @param plain whether the client wants the text without JSON
 */
record Transcription(boolean plain) implements TaskRequest {
  private static final String AUDIO = "audio";
  private static final int MAX_PARTS = 64;
  private static final int MAX_VALUE_BYTES = 64;

  static boolean isOffered(ModelMetadataResponse model) {
    return model.getInputsCount() == 1
        && model.getInputs(0).getName().equals(AUDIO)
        && model.getOutputs(0).getName().equals(TaskOutputs.TEXT);
  }

  static Transcription read(EngineRequest message, ModelInferRequest.Builder request)
      throws MalformedException {
    String type = message.headers().getOrDefault("content-type", "");
    if (!FormRequestBody.isForm(type)) {
      throw new MalformedException(
          "the body must be a form, as from curl -F model=NAME -F file=@FILE");
    }
    byte[] body = message.body();
    FormScanner form = new FormScanner(type, body, body.length, MAX_PARTS);
    List<ByteString> files = new ArrayList<>();
    String format = "json";
    for (FormScanner.Part part = form.next(); part != null; part = form.next()) {
      String name = FormRequestBody.fieldName(part.head());
      if (name.equals("file")) {
        files.add(UnsafeByteOperations.unsafeWrap(body, part.start(), part.length()));
      } else if (name.equals("response_format")) {
        format = form.text(name, part, MAX_VALUE_BYTES);
      } else if ((name.equals("task") || name.equals("translate"))
          && form.text(name, part, MAX_VALUE_BYTES).matches("(?i)translate|true")) {
        throw new MalformedException(
            "field '%s' asks for a translation, which this model cannot make; leave it out"
                .formatted(name));
      } else if (name.equals("stream")
          && form.text(name, part, MAX_VALUE_BYTES).equalsIgnoreCase("true")) {
        throw new MalformedException("field 'stream' is not supported by this model; leave it out");
      }
    }
    if (files.size() != 1) {
      throw new MalformedException("field 'file' must hold the recording, and be given once");
    }
    if (!format.equals("json") && !format.equals("text")) {
      throw new MalformedException(
          "field 'response_format' must be json or text, not %s: this model gives no times"
              .formatted(Excerpt.of(format)));
    }
    InputTexts.addInput(request, AUDIO, files);
    return new Transcription(format.equals("text"));
  }

  @Override
  public Body answer(ModelInferResponse response) throws IOException {
    if (response.getRawOutputContentsCount() != 1
        || response.getRawOutputContents(0).size() < Integer.BYTES) {
      throw new IOException("it has no text");
    }
    ByteString text = response.getRawOutputContents(0).substring(Integer.BYTES);
    if (plain) {
      return new PlainText(text.concat(ByteString.copyFromUtf8("\n")));
    }
    return new JsonResponse() {
      @Override
      boolean writeStep() throws IOException {
        json.writeStringField("text", text.toStringUtf8());
        return false;
      }
    };
  }

  private static final class PlainText implements Body {
    private final ByteString text;
    private boolean written;

    PlainText(ByteString text) {
      this.text = text;
    }

    @Override
    public String contentType() {
      return "text/plain; charset=utf-8";
    }

    @Override
    public byte[] next() {
      written = true;
      return text.toByteArray();
    }

    @Override
    public boolean isComplete() {
      return written;
    }
  }
}
