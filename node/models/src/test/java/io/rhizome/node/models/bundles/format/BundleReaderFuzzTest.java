// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.models.bundles.format;

import com.google.protobuf.ByteString;
import io.rhizome.node.fuzz.Fuzzer;
import io.rhizome.node.fuzz.ParserContract;
import io.rhizome.node.keys.Envelopes;
import io.rhizome.node.keys.Identity;
import io.rhizome.node.policy.PolicyCodec;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Set;
import java.util.zip.CRC32C;
import javax.crypto.AEADBadTagException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Covers all that a node parses before it has verified a signature. */
@Tag("slow")
class BundleReaderFuzzTest {
  private static final ParserContract CONTRACT =
      new ParserContract(
          2 << 20,
          100,
          Set.of(
              BundleException.class,
              GeneralSecurityException.class,
              AEADBadTagException.class,
              IllegalArgumentException.class));
  private static final Identity NODE = Identity.generate();
  private static final byte[] CONTEXT = {1};
  private static final int BEFORE_HEADER_BYTES = 20;

  @Test
  void readsOrRefusesAnyFile() throws Exception {
    byte[] envelope = Envelopes.seal(new byte[32], CONTEXT, List.of(NODE.publicKey()));
    byte[] valid =
        BundleReaderTest.file(BundleReaderTest.header().setEnvelope(ByteString.copyFrom(envelope)));
    Fuzzer.run(
        getClass(), BundleReaderFuzzTest::fuzzerTestOneInput, 3_000, List.of(valid, envelope));
  }

  /** Tries the input as a file, as the envelope in its head, and as the origin in that. */
  public static boolean fuzzerTestOneInput(byte[] input) {
    byte[] file = withMendedHead(input);
    ParserContract ofFiles = new ParserContract(256 << 10, 100, Set.of(BundleException.class));
    boolean read = ofFiles.parse(file, () -> BundleReaderTest.read(file, 4_096)).isPresent();
    boolean opened = CONTRACT.parse(input, () -> Envelopes.open(input, NODE, CONTEXT)).isPresent();
    return CONTRACT.parse(input, () -> PolicyCodec.origin(input)).isPresent() || read || opened;
  }

  /** Corrects the head's checksum, which would keep every mutation from the header's parser. */
  private static byte[] withMendedHead(byte[] input) {
    ByteBuffer file = ByteBuffer.wrap(input.clone());
    int length =
        input.length < BEFORE_HEADER_BYTES ? -1 : file.getInt(BEFORE_HEADER_BYTES - Integer.BYTES);
    if (length >= 0 && length <= input.length - BEFORE_HEADER_BYTES - Integer.BYTES) {
      CRC32C crc = new CRC32C();
      crc.update(input, 0, BEFORE_HEADER_BYTES + length);
      file.putInt(BEFORE_HEADER_BYTES + length, (int) crc.getValue());
    }
    return file.array();
  }
}
