// SPDX-License-Identifier: Apache-2.0
package io.rhizome.it.bench.hotpath;

import io.grpc.Detachable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/**
 * A zero-copy marshaller. Detaches the transport's buffers from the incoming call and passes them
 * to the outgoing call, which closes them.
 */
final class DetachedStreams implements MethodDescriptor.Marshaller<InputStream> {
  @Override
  public InputStream stream(InputStream value) {
    return value;
  }

  @Override
  public InputStream parse(InputStream stream) {
    if (stream instanceof Detachable detachable && stream instanceof KnownLength) {
      return detachable.detach();
    }
    try {
      return new ByteArrayInputStream(stream.readAllBytes());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
