// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.features.batch;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.jobs.site.ItemRunner.Failed;
import io.rhizome.node.jobs.site.ItemRunner.Faulted;
import io.rhizome.node.jobs.site.ItemRunner.Later;
import io.rhizome.node.protocol.OlderNodes;
import io.rhizome.node.protocol.Reason;
import io.rhizome.node.request.serving.reply.ErrorCode;
import io.rhizome.node.request.serving.reply.ServingError;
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
    "UNAVAILABLE, http://gpu answered 500 Internal Server Error: invalid UTF-8, true",
    "UNAVAILABLE, http://gpu answered 404 Not Found: {}, false",
    "MAY_HAVE_RUN, http://gpu closed the connection before the end of its answer, true",
    "DEADLINE_EXCEEDED, the engine sent nothing for 600 s, true",
    "OVERLOADED, node-2: an input of this length takes about 6144 MiB of memory, true"
  })
  void anEnginesFailureCountsAgainstTheItem(ErrorCode code, String why, boolean mayPass) {
    assertThat(ItemOutcomes.of(ofOlderNode(code, why))).isEqualTo(new Faulted(why, mayPass));
  }

  @ParameterizedTest
  @CsvSource({
    "DEADLINE_EXCEEDED, the deadline passed in the queue",
    "UNKNOWN_MODEL, no usable node holds it",
    "UNAVAILABLE, http://gpu cannot be reached: nothing listens there",
    "UNAVAILABLE, http://gpu does not answer",
    "MAY_HAVE_RUN, the connection to node-2 broke",
    "OVERLOADED, http://gpu answered 503 Service Unavailable: loading",
    "OVERLOADED, http://a answered 500 Internal Server Error; http://b has 256 requests already"
  })
  void anItemWaitsWhileEnginesAreAbsentOrOverloaded(ErrorCode code, String why) {
    assertThat(ItemOutcomes.of(ofOlderNode(code, why))).isEqualTo(new Later(why));
  }

  @Test
  void theReasonDecidesAndNotTheWords() {
    String quote = "the prompt says: the engine answered 500 ";
    ServingError error = new ServingError(ErrorCode.UNAVAILABLE, quote);

    assertThat(ItemOutcomes.of(error)).isEqualTo(new Later(quote));
    assertThat(ItemOutcomes.of(error.because(Set.of(Reason.ENGINE_REFUSED))))
        .isEqualTo(new Faulted(quote, false));
  }

  private static ServingError ofOlderNode(ErrorCode code, String why) {
    return new ServingError(code, why).because(OlderNodes.reasonsIn(why));
  }
}
