// SPDX-License-Identifier: Apache-2.0
package io.rhizome.gossip.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.rhizome.gossip.Endpoint;
import io.rhizome.gossip.NodeId;
import io.rhizome.gossip.swim.port.SwimEvent;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;
import org.slf4j.helpers.MessageFormatter;
import org.slf4j.helpers.SubstituteLogger;

class EventLogTest {
  private final List<String> lines = new ArrayList<>();
  private final EventLog log =
      new EventLog(
          (Logger)
              Proxy.newProxyInstance(
                  Logger.class.getClassLoader(),
                  new Class<?>[] {Logger.class},
                  (proxy, method, arguments) -> lines.add(method.getName() + " " + arguments[0])));

  @Test
  void aFirstNodeWaitsForTheOthersWithoutAWarning() {
    SwimEvent nobody = new SwimEvent.NoSeedReachable(List.of(new Endpoint("b.example", 7700)), 1);
    for (int i = 0; i < 4; i++) {
      log.write(nobody);
    }
    assertThat(lines).hasSize(3).allSatisfy(line -> assertThat(line).startsWith("info waiting"));

    log.write(new SwimEvent.Joined(NodeId.of(new byte[32]), new Endpoint("b.example", 7700)));
    log.write(nobody);
    assertThat(lines.get(4)).startsWith("warn no seed reachable");
  }

  @Test
  void namesAMemberThatDiesOrReturns() {
    List<String> formatted = new ArrayList<>();
    EventLog named =
        new EventLog(
            new SubstituteLogger("test", null, true) {
              @Override
              public void info(String format, Object one, Object two) {
                info(format, new Object[] {one, two});
              }

              @Override
              public void info(String format, Object... arguments) {
                formatted.add(MessageFormatter.basicArrayFormat(format, arguments));
              }
            });
    named.setNames(id -> "node-3, site ship");
    NodeId id = NodeId.of(new byte[32]);

    named.write(new SwimEvent.Died(id));
    named.write(new SwimEvent.Joined(id, new Endpoint("b.example", 7700)));

    assertThat(formatted)
        .containsExactly(
            "member " + id.shortName() + " is dead (node-3, site ship)",
            "member " + id.shortName() + " joined at b.example:7700 (node-3, site ship)");
  }

  @Test
  void logsADuplicateNodeKeyWithBackoffAndARemedy() {
    for (int times = 1; times <= 10; times++) {
      log.write(new SwimEvent.EpochRaised(7 + times, times));
    }
    assertThat(lines).hasSize(4);
    assertThat(lines.get(0)).startsWith("warn ").doesNotContain("rhizome join");
    assertThat(lines.subList(1, 4))
        .allSatisfy(line -> assertThat(line).startsWith("error ").contains("rhizome join TOKEN"));
  }
}
