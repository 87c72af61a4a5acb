// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.request.ports.rest;

import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import io.rhizome.node.executor.steps.MediaFormat;
import io.rhizome.node.protocol.FileInputs;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.request.api.json.InferBody;
import io.rhizome.store.Datatype;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A request body that is a single image or recording, as sent by {@code curl
 * --data-binary @seven.png}. The undecoded file becomes the only element of the model's only input.
 */
final class MediaBody {
  private MediaBody() {}

  /** Detects media by content type, or by magic bytes if no JSON length is declared. */
  static boolean is(RequestHeaders headers, byte[] body) {
    @Nullable MediaType type = headers.contentType();
    if (type != null && (type.is(MediaType.ANY_IMAGE_TYPE) || type.is(MediaType.ANY_AUDIO_TYPE))) {
      return true;
    }
    return !headers.contains(InferEndpoint.JSON_BYTES)
        && MediaFormat.isDecoded(ByteBuffer.wrap(body));
  }

  /** Returns whether that model takes an image or a recording. */
  static boolean fits(ModelMetadataResponse declared) {
    ModelMetadataResponse model = FileInputs.assumeIfUndeclared(declared);
    return model.getInputsCount() == 1
        && model.getInputs(0).getDatatype().equals(Datatype.BYTES.name());
  }

  /** Builds the request for a model. */
  static InferBody read(ModelMetadataResponse model, ByteBuffer file) throws MalformedException {
    if (!fits(model)) {
      throw new MalformedException(
          "the body is an image or a recording, but model '%s' takes %s; send tensors as JSON"
              .formatted(model.getName(), RawBody.describe(model)));
    }
    return RawBody.read(FileInputs.assumeIfUndeclared(model), file, false);
  }
}
