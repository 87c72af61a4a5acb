// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.concurrent.MockTicker;
import io.netty.util.concurrent.Ticker;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ResendingReceiverTest {
  private static final HttpResponse OK =
      new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.OK);

  private final List<String> events = new ArrayList<>();
  private final MockTicker ticker = Ticker.newMockTicker();
  private final ResendingReceiver receiver =
      new ResendingReceiver(new Recorder(), again -> events.add("resend"), ticker);

  @Test
  void resendsARequestThatCrossesTheClosing() {
    receiver.onBroken();
    receiver.onHead(OK);
    receiver.onEnd();

    assertThat(events).containsExactly("resend", "head", "end");
  }

  @Test
  void resendsOnlyOnce() {
    receiver.onUnsent(new IOException());
    receiver.onUnsent(new IOException());

    assertThat(events).containsExactly("resend", "unsent");
  }

  @Test
  void doesNotCallARequestUnsentThatMayHaveKilledTheEngine() {
    receiver.onBroken();
    receiver.onUnsent(new IOException());

    assertThat(events).containsExactly("resend", "broken");
  }

  @Test
  void doesNotResendAfterAHead() {
    receiver.onHead(OK);
    receiver.onBroken();

    assertThat(events).containsExactly("head", "broken");
  }

  @Test
  void doesNotResendWhatTheEngineHasWorkedOn() {
    ticker.advance(2, TimeUnit.SECONDS);
    receiver.onBroken();

    assertThat(events).containsExactly("broken");
  }

  private final class Recorder implements EngineConnection.Receiver {
    @Override
    public boolean onConnected(EngineConnection connection) {
      return true;
    }

    @Override
    public void onHead(HttpResponse head) {
      events.add("head");
    }

    @Override
    public void onBytes(byte[] bytes) {
      events.add("bytes");
    }

    @Override
    public void onEnd() {
      events.add("end");
    }

    @Override
    public void onUnsent(Throwable cause) {
      events.add("unsent");
    }

    @Override
    public void onBroken() {
      events.add("broken");
    }
  }
}
