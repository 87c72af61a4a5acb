// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.rhizome.gossip.NodeId;
import io.rhizome.node.protocol.HopReport.Outcome;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class HopMetadataTest {
  private static final NodeId A = NodeId.ofPublicKey(new byte[] {1});
  private static final NodeId B = NodeId.ofPublicKey(new byte[] {2});

  @Test
  void theTimeOfAModelFollowsAllThatOlderNodesRead() throws MalformedException {
    HopReport plain = new HopReport(Outcome.ANSWERED, 5, 10, 1, 2, 3, 4);
    HopReport timed = new HopReport(Outcome.ANSWERED, 5, 10, 1, 2, 3, 4, null, null, 900);
    for (HopReport.Payload payload :
        Arrays.asList(null, new HopReport.Payload("r", ByteString.copyFromUtf8("x")))) {
      byte[] value = timed.withPayload(payload).encode();

      assertThat(HopReport.decode(value).modelNanos()).isEqualTo(900);
      assertThat(HopReport.decode(Arrays.copyOf(value, value.length - 9)))
          .isEqualTo(plain.withPayload(payload));
    }
  }

  @Test
  void theTimingFollowsAllThatOlderNodesRead() throws MalformedException {
    RequestTiming timing = new RequestTiming(1_000, 2_000, 3_000, 3_600_000_000_000L);
    for (long modelNanos : new long[] {0, 900}) {
      HopReport plain = new HopReport(Outcome.ANSWERED, 5, 10, 1, 2, 3, 4, null, null, modelNanos);
      for (HopReport older :
          List.of(plain, plain.withPayload(new HopReport.Payload("r", bytes(64))))) {
        byte[] value = older.withTiming(timing).encode();

        assertThat(HopReport.decode(value)).isEqualTo(older.withTiming(timing));
        assertThat(value).startsWith(older.encode());
      }
      assertThat(plain.withTiming(timing).encode())
          .as("too short to be read as an alternative")
          .hasSizeLessThan(42 + 64);
    }
  }

  @Test
  void readsTheTimeOfAModelBehindTheEmptyAlternativeOfOlderNodes() throws MalformedException {
    byte[] value = longer(new HopReport(Outcome.ANSWERED, 5, 10, 1, 2, 3, 4).encode(), 64 + 2 + 9);
    value[value.length - 9] = 77;
    value[value.length - 1] = 5;

    assertThat(HopReport.decode(value).modelNanos()).isEqualTo(5);
  }

  @Test
  void readsWhatItWrote() throws Exception {
    HopMetadata hop =
        new HopMetadata(29_999_000, 3, "digits", 7, List.of(A, B), "acme", "eu", 2, A, "prod");
    assertThat(HopMetadata.decode(hop.encode())).isEqualTo(hop);
  }

  @Test
  void ignoresWhatNewerNodesAppend() throws Exception {
    HopMetadata hop = new HopMetadata(1, 0, "digits", 0, List.of(A), "", "", 1, null, "");
    byte[] longer = Arrays.copyOf(hop.encode(), hop.encode().length + 9);
    assertThat(HopMetadata.decode(longer)).isEqualTo(hop);
  }

  @Test
  void rejectsInvalidFields() {
    assertThatThrownBy(() -> new HopMetadata(1, 17, "m", 0, List.of(A), "", "", 1, null, ""))
        .hasMessageContaining("hop limit");
    assertThatThrownBy(() -> new HopMetadata(1, 4, "m", 0, List.of(), "", "", 1, null, ""))
        .hasMessageContaining("visited");
    assertThatThrownBy(
            () -> new HopMetadata(1, 4, "m", 0, Collections.nCopies(17, A), "", "", 1, null, ""))
        .hasMessageContaining("visited");
  }

  @Test
  void aReportReadsWhatItWrote() throws Exception {
    HopReport report = new HopReport(Outcome.OVERLOADED, 5, 10, 1_000, 2_000, 3_000, 4_000);
    assertThat(HopReport.decode(report.encode())).isEqualTo(report);
    HopReport pointing = report.with(new HopReport.Alternative(A, 1, 2, 3, 4, 5));
    assertThat(HopReport.decode(pointing.encode())).isEqualTo(pointing);
  }

  @Test
  void aReportCarriesARouterPayloadWithOrWithoutAnAlternative() throws Exception {
    HopReport.Payload longest =
        new HopReport.Payload("q_routing", bytes(HopReport.MAX_PAYLOAD_BYTES));
    HopReport report = new HopReport(Outcome.ANSWERED, 5, 10, 1, 2, 3, 4).withPayload(longest);
    HopReport pointing = report.with(new HopReport.Alternative(A, 1, 2, 3, 4, 5));

    assertThat(HopReport.decode(report.encode())).isEqualTo(report);
    assertThat(HopReport.decode(pointing.encode())).isEqualTo(pointing);
    assertThat(HopReport.decode(longer(pointing.encode()))).isEqualTo(pointing);
  }

  @Test
  void anAbsentRouterPayloadAddsNoBytes() {
    HopReport report = new HopReport(Outcome.ANSWERED, 5, 10, 1, 2, 3, 4);

    assertThat(report.withPayload(null)).isSameAs(report);
    assertThat(report.encode()).hasSize(42);
  }

  @Test
  void ignoresAnInvalidRouterPayloadButKeepsTheReport() throws Exception {
    HopReport plain = new HopReport(Outcome.ANSWERED, 5, 10, 1, 2, 3, 4);
    byte[] value = plain.withPayload(new HopReport.Payload("q", bytes(3))).encode();
    int length = value.length - 4;
    byte[] tooLong = longer(value.clone(), 100);
    tooLong[length] = HopReport.MAX_PAYLOAD_BYTES + 1;
    byte[] beyond = value.clone();
    beyond[length] = 4;
    byte[] nothing = value.clone();
    nothing[length] = 0;
    byte[] name = value.clone();
    name[length - 2] = (byte) 200;
    byte[] cut = Arrays.copyOf(value, length);

    for (byte[] wrong : List.of(tooLong, beyond, nothing, name, cut)) {
      assertThat(HopReport.decode(wrong)).isEqualTo(plain);
    }
    assertThatThrownBy(() -> new HopReport.Payload("q", bytes(65))).hasMessageContaining("not 65");
  }

  private static ByteString bytes(int count) {
    byte[] bytes = new byte[count];
    Arrays.fill(bytes, (byte) 9);
    return ByteString.copyFrom(bytes);
  }

  private static byte[] longer(byte[] value) {
    return longer(value, 9);
  }

  private static byte[] longer(byte[] value, int more) {
    return Arrays.copyOf(value, value.length + more);
  }

  @Test
  void aReportOfAnUnknownFormatOrOutcomeIsRefused() {
    byte[] value = new HopReport(Outcome.ANSWERED, 1, 1, 0, 0, 0, 0).encode();
    value[1] = 99;
    assertThatThrownBy(() -> HopReport.decode(value)).isInstanceOf(MalformedException.class);
    assertThatThrownBy(() -> HopReport.decode(new byte[3])).isInstanceOf(MalformedException.class);
  }

  @Test
  void refusesTextThatARelayCouldNotEncodeAgain() {
    byte[] value = new HopMetadata(1, 0, "m", 0, List.of(A), "", "", 1, null, "ab").encode();
    value[value.length - 1] = (byte) 0xff;
    assertThatThrownBy(() -> HopMetadata.decode(value))
        .hasMessage("rhizome-hop-bin: the alias is not UTF-8");
  }

  @Test
  void saysThatAHeaderEndsEarly() {
    assertThatThrownBy(() -> HopMetadata.decode(new byte[] {1, 0}))
        .hasMessage("rhizome-hop-bin: its 2 bytes end within a field");
  }

  @Test
  void ignoresAPayloadWhoseRouterNameIsNotUtf8() throws Exception {
    HopReport plain = new HopReport(Outcome.ANSWERED, 5, 10, 1, 2, 3, 4);
    byte[] value = plain.withPayload(new HopReport.Payload("q", bytes(1))).encode();
    value[value.length - 3] = (byte) 0xff;
    assertThat(HopReport.decode(value)).isEqualTo(plain);
  }
}
