// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.upgrade;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Residency;
import io.rhizome.node.base.error.ErrorCode;
import io.rhizome.node.serving.dispatch.stats.RequestCounters;
import java.util.List;
import java.util.SortedMap;
import org.junit.jupiter.api.Test;

final class RequestFailuresTest {
  private static final String ID = "ab".repeat(32);

  private final RequestCounters counters = new RequestCounters(() -> 0, () -> 0);
  private final RequestFailures failures = new RequestFailures();

  private SortedMap<String, RequestFailures.Count> count() {
    return RequestFailures.count(
        counters, List.of(new Residency("m", 1, ID, Residency.State.READY)));
  }

  /** Lets so many of ten requests fail before each check, and returns the last verdict. */
  private boolean blames(String record, ErrorCode code, int... failed) {
    boolean blamed = false;
    for (int bad : failed) {
      for (int i = 0; i < 10; i++) {
        if (i < bad) {
          counters.model("m", 1).addFailure(code, 0);
          counters.addFailed(code);
        } else {
          counters.model("m", 1).addSuccess(0, 0, 0, 0);
          counters.addAnswered(true);
        }
      }
      blamed =
          failures.check(
              count(),
              SwitchRecord.parse("release=a\nversion=0.6\nseconds=1\n" + record).orElseThrow());
    }
    return blamed;
  }

  @Test
  void blamesTheReleaseOnceMostRequestsKeepFailing() {
    assertThat(blames("models=" + ID, ErrorCode.MODEL_FAILED, 0, 0, 10, 10, 5, 6, 6)).isFalse();
    assertThat(blames("models=" + ID, ErrorCode.MODEL_FAILED, 6)).isTrue();
  }

  @Test
  void blamesItForDefectsOfTheNode() {
    assertThat(blames("", ErrorCode.INTERNAL, 10, 10, 10)).isTrue();
  }

  @Test
  void doesNotBlameItForClientsOrPeers() {
    for (ErrorCode code : List.of(ErrorCode.INVALID, ErrorCode.UNAVAILABLE, ErrorCode.OVERLOADED)) {
      assertThat(blames("models=" + ID, code, 10, 10, 10)).isFalse();
    }
  }

  @Test
  void doesNotBlameItForAModelThatIsNewOrFailedBefore() {
    assertThat(blames("", ErrorCode.MODEL_FAILED, 10, 10, 10)).isFalse();
    assertThat(RequestFailures.failingAlready(count())).containsExactly(ID);
    assertThat(blames("models=" + ID + "\nfailing=" + ID, ErrorCode.MODEL_FAILED, 10, 10, 10))
        .isFalse();
  }
}
