// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.netty.channel.Channel;
import io.netty.channel.ChannelConfig;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.netty.channel.DefaultChannelConfig;
import io.netty.channel.DefaultChannelId;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.channel.epoll.EpollChannelOption;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(value = OS.LINUX, disabledReason = "needs epoll")
final class EngineSocketLimitsTest {
  private boolean broken;
  private final Map<ChannelOption<?>, Object> options = new HashMap<>();
  private final EmbeddedChannel channel =
      new EmbeddedChannel(DefaultChannelId.newInstance(), false, recording(new EmbeddedChannel()));

  private ChannelConfig recording(Channel owner) {
    return new DefaultChannelConfig(owner) {
      @Override
      public <T> boolean setOption(ChannelOption<T> option, T value) {
        if (broken) {
          throw new ChannelException("Invalid argument");
        }
        options.put(option, value);
        return true;
      }
    };
  }

  @Test
  void extendsTheTimeoutOfEachLongRequestBeforeItsFirstProbe() {
    channel.freezeTime();
    EngineSocketLimits limits = new EngineSocketLimits(channel, false);
    assertThat(options)
        .containsEntry(ChannelOption.SO_KEEPALIVE, true)
        .containsEntry(EpollChannelOption.TCP_KEEPIDLE, 10);

    for (int seconds : new int[] {7, 7, 9, 7, 9}) {
      limits.onRequest();
      channel.advanceTimeBy(seconds, TimeUnit.SECONDS);
      channel.runPendingTasks();
      assertThat(options)
          .containsEntry(EpollChannelOption.TCP_USER_TIMEOUT, seconds > 7 ? 30_000 : 7_000);
      limits.onEnd();
    }
  }

  @Test
  void leavesABrokenSocketToItsRequest() {
    broken = true;

    assertThatNoException().isThrownBy(() -> new EngineSocketLimits(channel, false).onRequest());
  }

  @Test
  void sendsNoProbesOnLoopback() {
    new EngineSocketLimits(channel, true).onRequest();

    assertThat(options).containsOnlyKeys(EpollChannelOption.TCP_USER_TIMEOUT);
  }
}
