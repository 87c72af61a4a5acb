// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.pipelines;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.mesh.v1.MessageTerms;
import io.rhizome.mesh.v1.SessionNotes;
import io.rhizome.node.pipelines.mqtt.SessionWatch;
import io.rhizome.store.state.StateDirectory;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SessionKeeperTest {
  @TempDir Path dir;

  private SessionKeeper start() throws IOException {
    SessionWatch watch =
        new SessionWatch(
            "door", "", "session", (kind, subject, site, text, once) -> {}, () -> 0, () -> 0);
    return new SessionKeeper(StateDirectory.open(dir), "door", watch, null, Runnable::run);
  }

  @Test
  void theTermsOfAnotherOwnerOutlastARestartAndNeverGoBack() throws IOException {
    MessageTerms terms = MessageTerms.newBuilder().setLatest(9).setFinished(7).build();
    SessionKeeper first = start();
    first.adopt(SessionNotes.newBuilder().setSession("another").setTerms(terms).build());
    first.adopt(SessionNotes.getDefaultInstance());
    first.onRound();

    assertThat(start().onRound().getTerms()).isEqualTo(terms);
  }

  @Test
  void aSessionAndItsLossOutlastARestartButNotTheirPipeline() throws IOException {
    SessionKeeper first = start();
    first.watch.adopt(first.onRound().toBuilder().setFilter("t").setLossLeftMillis(90_000).build());
    first.onRound();

    SessionKeeper restarted = start();
    assertThat(restarted.onRound().getFilter()).isEqualTo("t");
    assertThat(restarted.watch.problem()).isPresent();

    restarted.deleteFile();
    assertThat(start().onRound().getFilter()).isEmpty();
  }
}
