// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.rest;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.encoding.StreamDecoder;
import com.linecorp.armeria.common.encoding.StreamDecoderFactory;
import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.codec.compression.DecompressionException;
import io.rhizome.node.base.error.ServingException;
import io.rhizome.node.protocol.MalformedException;
import io.rhizome.text.Excerpt;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Decompresses a body of any length in small steps. A kilobyte may expand to a megabyte, so each
 * step's output is consumed before the next step. Not thread-safe.
 */
public final class BodyUnpacker implements AutoCloseable {
  private static final String PLAIN = "identity";
  private static final List<StreamDecoderFactory> DECODERS =
      List.of(StreamDecoderFactory.gzip(), StreamDecoderFactory.deflate());
  private static final int STEP_BYTES = 1 << 10;

  private final @Nullable StreamDecoder decoder;
  private boolean ended;

  /** Consumes decompressed data. */
  public interface Sink {
    void accept(byte[] part) throws MalformedException, ServingException;
  }

  /** Selects the decoder by {@code Content-Encoding}. */
  public BodyUnpacker(RequestHeaders headers, ByteBufAllocator buffers) {
    String encoding = encoding(headers);
    this.decoder =
        encoding.equals(PLAIN)
            ? null
            : DECODERS.stream()
                .filter(known -> known.encodingHeaderValue().equals(encoding))
                .findFirst()
                .map(known -> known.newDecoder(buffers, 0))
                .orElse(null);
  }

  private static String encoding(RequestHeaders headers) {
    return headers.get(HttpHeaderNames.CONTENT_ENCODING, PLAIN).toLowerCase(Locale.ROOT);
  }

  /** Rejects an unsupported {@code Content-Encoding}. */
  public static void requireKnown(RequestHeaders headers) throws MalformedException {
    String encoding = encoding(headers);
    if (!encoding.equals(PLAIN)
        && DECODERS.stream().noneMatch(known -> known.encodingHeaderValue().equals(encoding))) {
      throw new MalformedException(
          "Content-Encoding must be identity, gzip or deflate, not " + Excerpt.of(encoding));
    }
  }

  /** Returns whether the body needs no decompression. */
  boolean isPlain() {
    return decoder == null;
  }

  public void unpack(byte[] packed, Sink sink) throws MalformedException, ServingException {
    if (decoder == null) {
      sink.accept(packed);
      return;
    }
    for (int from = 0; from < packed.length; from += STEP_BYTES) {
      int length = Math.min(STEP_BYTES, packed.length - from);
      writePart(decoder.decode(HttpData.copyOf(packed, from, length)), sink);
    }
  }

  /** Flushes the decoder at the end of the body. */
  public void end(Sink sink) throws MalformedException, ServingException {
    if (decoder != null && !ended) {
      ended = true;
      writePart(decoder.finish(), sink);
    }
  }

  private static void writePart(HttpData part, Sink sink)
      throws MalformedException, ServingException {
    try (part) {
      if (!part.isEmpty()) {
        sink.accept(part.array());
      }
    }
  }

  @Override
  public void close() {
    if (decoder != null && !ended) {
      ended = true;
      try {
        decoder.finish().close();
      } catch (DecompressionException alreadyReported) {
        // The decoder repeats the fault for which the body was refused.
      }
    }
  }
}
