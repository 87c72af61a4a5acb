// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.protocol.HopMetadata;
import io.rhizome.node.protocol.HopReport;
import io.rhizome.node.protocol.MalformedException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Reads each input as the header of a forwarded request and as the trailer of its answer. */
@Tag("slow")
class HopMetadataFuzzTest {
  private static final ParserContract CONTRACT =
      new ParserContract(64 << 10, 0, Set.of(MalformedException.class));

  @Test
  void decodesOrRefusesAnyValue() throws Exception {
    NodeId a = NodeId.ofPublicKey(new byte[] {1});
    NodeId b = NodeId.ofPublicKey(new byte[] {2});
    HopReport report = new HopReport(HopReport.Outcome.OVERLOADED, 5, 10, 1, 2, 3, 4);
    List<byte[]> valid =
        List.of(
            new HopMetadata(9, 3, "digits", 7, List.of(a, b), "acme", "eu", 2, a, "prod").encode(),
            new HopMetadata(1, 0, "é".repeat(127), 0, List.of(a), "", "", 1, null, "").encode(),
            report.encode(),
            report
                .with(new HopReport.Alternative(a, 1, 2, 3, 4, 5))
                .withPayload(new HopReport.Payload("é".repeat(127), ByteString.copyFromUtf8("abc")))
                .encode());
    Fuzzer.run(getClass(), HopMetadataFuzzTest::fuzzerTestOneInput, 10_000, valid);
  }

  /** A relay encodes again what it decoded, so that must not fail or change anything. */
  public static boolean fuzzerTestOneInput(byte[] input) throws MalformedException {
    Optional<HopMetadata> hop = CONTRACT.parse(input, () -> HopMetadata.decode(input));
    if (hop.isPresent()) {
      assertThat(HopMetadata.decode(hop.get().encode())).isEqualTo(hop.get());
    }
    Optional<HopReport> report = CONTRACT.parse(input, () -> HopReport.decode(input));
    if (report.isPresent()) {
      assertThat(HopReport.decode(report.get().encode())).isEqualTo(report.get());
    }
    return hop.isPresent() || report.isPresent();
  }
}
