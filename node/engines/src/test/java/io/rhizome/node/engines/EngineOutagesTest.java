// SPDX-License-Identifier: Apache-2.0
package io.rhizome.node.engines;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.node.base.problem.Problem;
import io.rhizome.node.base.problem.Severity;
import io.rhizome.node.engines.EngineOutages.Fault;
import io.rhizome.node.engines.probe.EngineState;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class EngineOutagesTest {
  private static final String URL = "http://127.0.0.1:11434";
  private static final Fault DEAD =
      new Fault(URL, EngineState.UNREACHABLE, "nothing listens there", List.of(), false);

  private final List<String> events = new ArrayList<>();
  private final EngineOutages outages =
      new EngineOutages("n1", "lab", (kind, subject, site, text, occurrence) -> events.add(kind));

  private List<Problem> at(int seconds, Fault... faults) {
    return outages.update(TimeUnit.SECONDS.toNanos(seconds), List.of(faults), List.of(URL));
  }

  @Test
  void reportsALastingOutageOnceAndItsEnd() {
    assertThat(at(0, DEAD)).isEmpty();
    Problem problem = at(6, DEAD).get(0).reportedBy("n1", "lab");
    assertThat(problem.severity()).isEqualTo(Severity.WARNING);
    assertThat(problem.remedy()).endsWith("`rhizome engine rm " + URL + " --on n1`");

    Problem worse = at(8, new Fault(URL, DEAD.state(), DEAD.reason(), List.of("m"), true)).get(0);
    assertThat(worse.severity()).isEqualTo(Severity.CRITICAL);
    assertThat(worse.text()).contains("no other serves m", "the setting 'engines'");

    assertThat(at(10)).isEmpty();
    assertThat(events).containsExactly("engine-down", "engine-returned");
  }

  @Test
  void aRestartOrALoadIsNoOutage() {
    Fault loading = new Fault(URL, EngineState.LOADING, "it is loading", List.of("m"), false);

    assertThat(at(0, DEAD)).isEmpty();
    assertThat(at(4, loading)).isEmpty();
    assertThat(at(600, loading)).isEmpty();
    assertThat(at(602)).isEmpty();
    assertThat(events).isEmpty();
  }

  @Test
  void aDetachedEngineDoesNotReturn() {
    assertThat(at(0, DEAD)).isEmpty();
    assertThat(at(6, DEAD)).hasSize(1);

    assertThat(outages.update(TimeUnit.SECONDS.toNanos(8), List.of(), List.of())).isEmpty();
    assertThat(events).containsExactly("engine-down");
  }
}
