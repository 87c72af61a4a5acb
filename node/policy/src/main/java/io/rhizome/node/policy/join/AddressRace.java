// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.policy.join;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** Connects to the addresses of one machine, each a little after the one before, as in RFC 8305. */
final class AddressRace {
  private static final long HEAD_START_MILLIS = 250;

  private final List<ManagedChannel> channels;
  private final CompletableFuture<Integer> winner = new CompletableFuture<>();
  private final AtomicInteger failures = new AtomicInteger();

  private AddressRace(List<ManagedChannel> channels) {
    this.channels = channels;
  }

  /**
   * Returns the index of the channel that connects first. If none does, it returns 0, and a call on
   * that channel tells why. Blocks for as long as the channels' own time-outs allow.
   */
  static int run(List<ManagedChannel> channels, ScheduledExecutorService timers) {
    if (channels.size() == 1) {
      return 0;
    }
    AddressRace race = new AddressRace(channels);
    for (int i = 0; i < channels.size(); i++) {
      int index = i;
      var _ =
          timers.schedule(
              () -> race.watch(index, true), i * HEAD_START_MILLIS, TimeUnit.MILLISECONDS);
    }
    return race.winner.join();
  }

  private void watch(int index, boolean starting) {
    if (winner.isDone()) {
      return;
    }
    ManagedChannel channel = channels.get(index);
    ConnectivityState state = channel.getState(starting);
    if (state == ConnectivityState.READY) {
      winner.complete(index);
    } else if (state == ConnectivityState.CONNECTING
        || (starting && state == ConnectivityState.IDLE)) {
      channel.notifyWhenStateChanged(state, () -> watch(index, false));
    } else if (failures.incrementAndGet() == channels.size()) {
      winner.complete(0);
    }
  }
}
