// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.daemon.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.rhizome.node.base.runtime.ClockReading;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

final class WaitingSignInsTest {
  private static final ByteString SEALED = ByteString.copyFromUtf8("sealed");

  private final AtomicLong nanos = new AtomicLong();
  private final AtomicLong wallMillis = new AtomicLong();
  private final WaitingSignIns signIns =
      new WaitingSignIns(() -> new ClockReading(nanos.get(), wallMillis.get()));

  private static ByteString id(int number) {
    return ByteString.copyFromUtf8("id" + number);
  }

  @Test
  void handsASignInOutOnceAndOnlyForItsId() {
    signIns.offer(id(1), SEALED);

    assertThat(signIns.take(id(2))).isEmpty();
    assertThat(signIns.take(id(1))).contains(SEALED);
    assertThat(signIns.take(id(1))).isEmpty();
  }

  @Test
  void forgetsASignInAfterTenMinutes() {
    signIns.offer(id(1), SEALED);
    signIns.offer(id(2), SEALED);

    nanos.set(WaitingSignIns.KEPT.toNanos());
    assertThat(signIns.take(id(1))).isPresent();
    nanos.incrementAndGet();
    assertThat(signIns.take(id(2))).isEmpty();
  }

  @Test
  void dropsTheOldestWhenItIsFull() {
    for (int i = 0; i <= WaitingSignIns.MAX_WAITING; i++) {
      signIns.offer(id(i), SEALED);
    }

    assertThat(signIns.take(id(0))).isEmpty();
    assertThat(signIns.take(id(1))).isPresent();
  }

  @Test
  void countsTheTimeInWhichTheMachineSleeps() {
    signIns.offer(id(1), SEALED);

    wallMillis.set(WaitingSignIns.KEPT.toMillis() + 1);
    assertThat(signIns.take(id(1))).isEmpty();
  }
}
