// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.RequestHeaders;
import io.rhizome.node.base.error.RefusedException;
import io.rhizome.node.base.runtime.ParserThreads;
import io.rhizome.node.models.names.ModelNames.Target;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.node.protocol.RequestHead;
import io.rhizome.node.protocol.inference.ModelMetadataResponse;
import io.rhizome.node.serving.api.json.InferBody;
import io.rhizome.node.serving.api.json.InferRequestReader;
import io.rhizome.node.serving.api.json.OutputForms;
import io.rhizome.node.serving.api.json.SizeLimit;
import io.rhizome.node.serving.dispatch.tensors.TensorMessage;
import io.rhizome.node.serving.ingress.TensorBody;
import io.rhizome.text.Excerpt;
import java.nio.ByteBuffer;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/** The body of an inference request over REST: JSON with binary data, a raw tensor, or a file. */
final class HttpTensorBody implements TensorBody {
  private static final long MAX_TIMEOUT_NANOS = TimeUnit.HOURS.toNanos(1);

  private final BodyReader.Body body;
  private final Name name;
  private final SizeLimit limit;
  private final Format format;
  private final int jsonBytes;
  private final String formType;
  private volatile OutputForms outputForms = new OutputForms(false, new TreeMap<>());
  private long timeoutMicros;

  private enum Format {
    JSON,
    RAW,
    MEDIA
  }

  /** Tells the format of a body by its headers and first bytes. */
  HttpTensorBody(
      RequestHeaders headers, BodyReader.Body body, String model, String version, SizeLimit limit)
      throws MalformedException {
    BodyUnpacker.requireKnown(headers);
    this.body = body;
    this.name = new Name(model, RequestHead.parseVersion(version));
    this.limit = limit;
    this.formType = MediaBody.formType(headers, body.bytes());
    if (MediaBody.is(headers, body.bytes())) {
      this.jsonBytes = 0;
      this.format = Format.MEDIA;
    } else {
      this.jsonBytes = jsonBytes(headers, body.bytes().length);
      this.format = jsonBytes == 0 && body.bytes().length > 0 ? Format.RAW : Format.JSON;
    }
  }

  private static int jsonBytes(RequestHeaders headers, int bodyBytes) throws MalformedException {
    String text = headers.get(InferEndpoint.JSON_BYTES);
    if (text == null) {
      return bodyBytes;
    }
    try {
      int bytes = Integer.parseInt(text.trim());
      if (bytes >= 0 && bytes <= bodyBytes) {
        return bytes;
      }
    } catch (NumberFormatException e) {
      throw new MalformedException(badLength(text, bodyBytes), e);
    }
    throw new MalformedException(badLength(text, bodyBytes));
  }

  private static String badLength(String text, int bodyBytes) {
    return "Inference-Header-Content-Length must be a number from 0 to the body's %d bytes, not %s"
        .formatted(bodyBytes, Excerpt.of(text));
  }

  /** Returns the forms in which the client wants its outputs, once the body is parsed. */
  OutputForms outputForms() {
    return outputForms;
  }

  @Override
  public boolean isLarge() {
    return jsonBytes > ParserThreads.SMALL_BYTES || (!formType.isEmpty() && body.isLarge());
  }

  @Override
  public Name name() {
    return name;
  }

  @Override
  public boolean needsMetadata() {
    return format != Format.JSON;
  }

  @Override
  public TensorMessage read(Target target, ModelMetadataResponse model)
      throws MalformedException, RefusedException {
    InferBody read =
        switch (format) {
          case JSON -> InferRequestReader.read(body.bytes(), jsonBytes, limit.bytes(), body.hold());
          case RAW -> RawBody.read(model, ByteBuffer.wrap(body.bytes()), true);
          case MEDIA ->
              formType.isEmpty()
                  ? MediaBody.read(model, ByteBuffer.wrap(body.bytes()))
                  : MediaBody.readForm(model, formType, body.bytes());
        };
    outputForms = read.outputs();
    timeoutMicros = read.timeoutMicros();
    return TensorBody.forTarget(read.request(), target, limit.bytes(), body.hold());
  }

  @Override
  public long timeoutNanos() {
    return Math.min(TimeUnit.MICROSECONDS.toNanos(timeoutMicros), MAX_TIMEOUT_NANOS);
  }

  @Override
  public void release() {
    body.release();
  }
}
