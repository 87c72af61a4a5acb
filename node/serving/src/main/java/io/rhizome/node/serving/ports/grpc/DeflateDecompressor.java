// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.serving.ports.grpc;

import io.grpc.Decompressor;
import io.grpc.DecompressorRegistry;
import java.io.InputStream;
import java.util.zip.InflaterInputStream;

/** gRPC's {@code deflate}, the zlib format, which clients in C++ and Python offer beside gzip. */
final class DeflateDecompressor implements Decompressor {
  /** The default decompressors plus deflate. */
  static final DecompressorRegistry REGISTRY =
      DecompressorRegistry.getDefaultInstance().with(new DeflateDecompressor(), true);

  private DeflateDecompressor() {}

  @Override
  public String getMessageEncoding() {
    return "deflate";
  }

  @Override
  public InputStream decompress(InputStream compressed) {
    return new InflaterInputStream(compressed);
  }
}
