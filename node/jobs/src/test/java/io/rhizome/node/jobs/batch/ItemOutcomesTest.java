// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.jobs.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.base.error.ServingError;
import io.rhizome.node.jobs.site.ItemRunner.Failed;
import io.rhizome.node.jobs.site.ItemRunner.Faulted;
import io.rhizome.node.jobs.site.ItemRunner.Later;
import io.rhizome.node.protocol.Reason;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ItemOutcomesTest {
  @Test
  void anUnsuitableItemFails() {
    assertThat(ItemOutcomes.of(new ServingError(ErrorCode.UNSUITABLE, "too long")))
        .isEqualTo(new Failed("too long"));
  }

  @ParameterizedTest
  @CsvSource({
    "UNAVAILABLE, ENGINE_BROKE, true",
    "UNAVAILABLE, ENGINE_REFUSED, false",
    "MAY_HAVE_RUN, ENGINE_BROKE, true",
    "DEADLINE_EXCEEDED, ENGINE_SILENT, true",
    "OVERLOADED, INPUT_TOO_LONG, true"
  })
  void anEnginesFailureCountsAgainstTheItem(ErrorCode code, Reason reason, boolean mayPass) {
    assertThat(ItemOutcomes.of(new ServingError(code, "why").because(Set.of(reason))))
        .isEqualTo(new Faulted("why", mayPass));
  }

  @ParameterizedTest
  @CsvSource({
    "DEADLINE_EXCEEDED, the deadline passed in the queue",
    "UNKNOWN_MODEL, no usable node holds it",
    "UNAVAILABLE, http://gpu cannot be reached: nothing listens there",
    "UNAVAILABLE, http://gpu does not answer",
    "MAY_HAVE_RUN, the connection to node-2 broke",
    "OVERLOADED, http://gpu answered 503 Service Unavailable: loading"
  })
  void anItemWaitsWhileEnginesAreAbsentOrOverloaded(ErrorCode code, String why) {
    assertThat(ItemOutcomes.of(new ServingError(code, why))).isEqualTo(new Later(why));
  }

  @Test
  void theReasonDecidesAndNotTheWords() {
    String quote = "the prompt says: the engine answered 500 ";
    ServingError error = new ServingError(ErrorCode.UNAVAILABLE, quote);

    assertThat(ItemOutcomes.of(error)).isEqualTo(new Later(quote));
    assertThat(ItemOutcomes.of(error.because(Set.of(Reason.ENGINE_REFUSED))))
        .isEqualTo(new Faulted(quote, false));
  }

  @Test
  void anItemWaitsIfOneEngineBrokeAndAnotherIsOverloaded() {
    ServingError error =
        new ServingError(ErrorCode.OVERLOADED, "why").because(Set.of(Reason.ENGINE_BROKE));

    assertThat(ItemOutcomes.of(error)).isEqualTo(new Later("why"));
  }
}
