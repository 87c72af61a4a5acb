// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReasonsTest {
  private static Set<Reason> read(String message, String trailer) {
    Metadata trailers = new Metadata();
    trailers.put(Reasons.KEY, trailer);
    return Reasons.of(Status.UNAVAILABLE.withDescription(message).asException(trailers));
  }

  @Test
  void theCodeComesFirstAndTheReasonsSurviveTheWire() {
    Set<Reason> reasons = Set.of(Reason.MEMORY_FULL, Reason.ENGINE_BROKE);
    String value = Reasons.format(Status.Code.UNAVAILABLE, reasons);

    assertThat(value).isEqualTo("unavailable,engine_broke,memory_full");
    assertThat(read("any words", value)).isEqualTo(reasons);
  }

  @Test
  void theWordsCountForNothingBesideATrailer() {
    assertThat(read("there is no such token", "unavailable")).isEmpty();
  }

  @Test
  void aReasonOfANewerReleaseIsIgnored() {
    assertThat(read("", "unavailable,,moon_phase,no_vote")).containsExactly(Reason.NO_VOTE);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "MEMORY_FULL|requests in flight hold all 64 MiB",
        "UNKNOWN_TOKEN|there is no such token; it was deleted, or is another mesh's",
        "NAME_TAKEN|the name 'attic' is taken, by Node/x; choose another"
      })
  void theWordsGiveTheReasonOfAnErrorThatMayLackTheTrailer(Reason reason, String message) {
    assertThat(Reasons.of(Status.UNAVAILABLE.withDescription(message).asException()))
        .containsExactly(reason);
  }

  @Test
  void theReferenceListsEveryReason() throws IOException {
    String page = Files.readString(Path.of("../../docs/reference/clients.md"));

    for (Reason reason : Reason.values()) {
      assertThat(page).contains("`" + reason.name().toLowerCase(Locale.ROOT) + "`");
    }
  }
}
