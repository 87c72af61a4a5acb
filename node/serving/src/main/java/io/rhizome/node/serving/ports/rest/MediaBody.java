// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.google.protobuf.ByteString;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import io.rhizome.node.base.text.FormScanner;
import io.rhizome.node.executor.image.MediaFormat;
import io.rhizome.node.executor.steps.Preprocess;
import io.rhizome.node.protocol.FileInputs;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.api.json.InferBody;
import io.rhizome.store.Datatype;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A request body that is a single image or recording, as sent by {@code curl
 * --data-binary @seven.png}. The undecoded file becomes the only element of the model's only input.
 * So do the files of a form, in their order.
 */
final class MediaBody {
  private static final Pattern FILE_NAME = Pattern.compile("(?i); ?filename\\*?=");

  private MediaBody() {}

  /** Detects media by content type, or by magic bytes if no JSON length is declared. */
  static boolean is(RequestHeaders headers, byte[] body) {
    @Nullable MediaType type = headers.contentType();
    if (!formType(headers, body).isEmpty()) {
      return true;
    }
    if (type != null && (type.is(MediaType.ANY_IMAGE_TYPE) || type.is(MediaType.ANY_AUDIO_TYPE))) {
      return true;
    }
    return !headers.contains(InferEndpoint.JSON_BYTES)
        && MediaFormat.isDecoded(ByteBuffer.wrap(body));
  }

  /** Returns the content type if the body is a form, or else an empty text. */
  static String formType(RequestHeaders headers, byte[] body) {
    MediaType type = headers.contentType();
    return type != null
            && type.is(MediaType.MULTIPART_FORM_DATA)
            && body.length > 0
            && body[0] == '-'
        ? headers.get("content-type", "")
        : "";
  }

  /** Builds the request of a form's files. Other fields are ignored. */
  static InferBody readForm(ModelMetadataResponse model, String type, byte[] body)
      throws MalformedException {
    FormScanner form = new FormScanner(type, body, body.length, Preprocess.MAX_IMAGES);
    List<InferBody> files = new ArrayList<>();
    for (FormScanner.Part part = form.next(); part != null; part = form.next()) {
      ByteBuffer file = ByteBuffer.wrap(body, part.start(), part.length());
      if (FILE_NAME.matcher(part.head()).find() || MediaFormat.isDecoded(file)) {
        files.add(read(model, file));
      }
    }
    if (files.isEmpty()) {
      throw new MalformedException("the form has no file; send one as with curl -F file=@FILE");
    }
    ByteString elements =
        ByteString.copyFrom(
            files.stream().map(file -> file.request().getRawInputContents(0)).toList());
    files
        .get(0)
        .request()
        .setRawInputContents(0, elements)
        .getInputsBuilder(0)
        .setShape(0, files.size());
    return files.get(0);
  }

  /** Returns whether that model takes an image or a recording. */
  private static boolean fits(ModelMetadataResponse declared) {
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
